using System.Collections.Concurrent;
using Throttle.Core.Buckets;
using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The code that the limits protect. It is all that a cell observes: who has entered, and when.</summary>
public sealed class ProtectedHandler(TimeProvider clock)
{
    private readonly ConcurrentQueue<(string User, decimal Second)> _entries = [];
    private long _start;

    public IEnumerable<(string User, decimal Second)> Entries => _entries;

    /// <summary>Forgets earlier entries, and counts the seconds from now on.</summary>
    public void Begin()
    {
        _entries.Clear();
        Volatile.Write(ref _start, clock.GetTimestamp());
    }

    /// <summary>Notes the entry at once, and completes when the work has ended.</summary>
    public Task RunAsync(string user, int workSeconds)
    {
        decimal ticks = clock.GetTimestamp() - Volatile.Read(ref _start);
        _entries.Enqueue((user, ticks / TimeSpan.TicksPerSecond));
        return DelayAsync(TimeSpan.FromSeconds(workSeconds));
    }

    /// <summary>Plays a caller that was allowed. It waits out its delay, runs the handler, and then ends its lease if it has one.</summary>
    internal async Task ObeyAsync(Caller caller, TimeSpan delay, string? lease, Func<string, Task> endLease)
    {
        await DelayAsync(delay);
        await RunAsync(caller.User, caller.WorkSeconds);
        if (!string.IsNullOrEmpty(lease))
        {
            await endLease(lease);
        }
    }

    internal Task RunAsync(Caller caller) => RunAsync(caller.User, caller.WorkSeconds);

    // This is the timer of the product's own waits, so the clock counts both kinds of sleepers alike.
    private Task DelayAsync(TimeSpan delay)
    {
        if (delay == TimeSpan.Zero)
        {
            return Task.CompletedTask;
        }

        var time = new MonotonicClock(clock);
        return GrantedWait.UntilAsync(clock, time, time.Now + delay.Ticks, CancellationToken.None);
    }
}
