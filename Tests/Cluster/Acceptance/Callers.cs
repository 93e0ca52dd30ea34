using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The calls of one scene. The clock moves only while each of them has ended or waits for the clock.</summary>
internal sealed class Callers(TableHosts hosts)
{
    // A bucket raises no event when it gives a caller a place in its wait queue.
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(2);

    // No row has a caller that takes this long on the virtual clock.
    private static readonly TimeSpan LongestCall = TimeSpan.FromMinutes(5);

    private readonly List<Task> _calls = [];

    private ThrottleCluster Cluster => hosts.Cluster;

    private IEnumerable<TestClock> Clocks =>
        [.. Cluster.Silos.Select(ThrottleCluster.ClockOf), hosts.ClientClock, hosts.Clock, hosts.ReplicaEngine.Clock];

    private int Open => _calls.Count(call => !call.IsCompleted);

    public void Start(Func<Task> call) => _calls.Add(Task.Run(call));

    /// <summary>Returns once every call has ended or waits for the clock. It throws the exception of a call that has failed.</summary>
    public async Task SettleAsync()
    {
        using var patience = new CancellationTokenSource(Patience.OfTest);
        while (true)
        {
            // The counts are read one after the other. They fit together only if no timer has changed meanwhile.
            var changed = Cluster.Timers.Next;
            Task[] open = [.. _calls.Where(call => !call.IsCompleted)];
            var waiting = CountWaiting();
            if (waiting == open.Length && !changed.IsCompleted)
            {
                break;
            }

            Assert.False(patience.IsCancellationRequested, $"Waited {Patience.OfTest}: of {open.Length} open calls, {waiting} wait.");
            await Task.WhenAny([changed, Task.Delay(BetweenLooks, TimeProvider.System), .. open]);
        }

        Task[] ended = [.. _calls.Where(call => call.IsCompleted)];
        _calls.RemoveAll(ended.Contains);
        await Task.WhenAll(ended);
    }

    /// <summary>Moves the clock from timer to timer, so that each caller goes on at its own instant.</summary>
    public async Task PassAsync(TimeSpan duration)
    {
        var end = Cluster.Time.GetTimestamp() + duration.Ticks;
        while (Cluster.Time.GetTimestamp() < end)
        {
            await StepAsync(end);
        }
    }

    /// <summary>Moves the clock until every call has ended.</summary>
    public async Task FinishAsync()
    {
        var end = Cluster.Time.GetTimestamp() + LongestCall.Ticks;
        while (Open > 0)
        {
            Assert.True(Cluster.Time.GetTimestamp() < end, $"{Open} calls still wait after {LongestCall} on the virtual clock.");
            await StepAsync(end);
        }
    }

    private Task StepAsync(long end)
    {
        var now = Cluster.Time.GetTimestamp();
        var next = Clocks.SelectMany(clock => clock.DueTimes).Where(due => due > now).Append(end).Min();
        Cluster.Time.Advance(TimeSpan.FromTicks(next - now));
        return SettleAsync();
    }

    /// <returns>Null while a bucket, the store or the end of a lease is at work.</returns>
    private int? CountWaiting()
    {
        if (hosts.ClientThrottle.IsEndingLease || Clocks.Any(clock => clock.IsTicking) || Cluster.Storage.UnderWay > 0)
        {
            return null;
        }

        return Cluster.Calls.CountQueuedIfQuiet() + hosts.LocalEngine.Queued + Clocks.Sum(clock => clock.Sleepers);
    }
}
