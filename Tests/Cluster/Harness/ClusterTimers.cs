using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>Awaits and follows the timers of a cluster's buckets.</summary>
public static class ClusterTimers
{
    /// <summary>
    /// Moves the clock from one timer of a bucket to the next, until a condition holds. The clock stands still during a
    /// tick, and while no timer is near, as when a queue has not found its new silo yet.
    /// </summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="within">The longest step. A later timer, such as an expiry, does not move the clock.</param>
    /// <param name="changed">Is raised when the condition may have changed.</param>
    /// <param name="isTrue">The condition.</param>
    /// <param name="expected">The condition in words, for the failure.</param>
    public static async Task FollowTimersAsync(
        this ThrottleCluster cluster, TimeSpan within, ChangeSignal changed, Func<bool> isTrue, string expected)
    {
        using var patience = new CancellationTokenSource(Patience.OfTest);
        while (!patience.IsCancellationRequested)
        {
            Task next = Task.WhenAny(changed.Next, cluster.Timers.Next);

            // Before the condition, so that a timer that is set after the awaited change cannot move the clock.
            var step = FindStepToNextTimer(cluster);
            if (isTrue())
            {
                return;
            }

            if (step > TimeSpan.Zero && step <= within)
            {
                cluster.Time.Advance(step);
            }
            else
            {
                await next.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        Assert.Fail($"Waited {Patience.OfTest} for this: {expected}. The clock shows {cluster.Time.GetUtcNow():O}.");
    }

    /// <summary>Returns once a silo has set a timer for an instant, so that the clock may be moved there.</summary>
    public static Task ArmedAsync(this ThrottleCluster cluster, long instant) => cluster.Timers.UntilAsync(
        () => cluster.Silos.Any(s => ThrottleCluster.ClockOf(s).IsArmedFor(instant)),
        $"a timer is set for {new DateTime(instant, DateTimeKind.Utc):O}");

    /// <summary>Returns once each bucket has handled the last move of the clock.</summary>
    public static Task TicksEndedAsync(this ThrottleCluster cluster) => cluster.Timers.UntilAsync(
        () => !cluster.Silos.Any(silo => silo.IsActive && ThrottleCluster.ClockOf(silo).IsTicking),
        "each bucket has handled its timer");

    /// <returns>Zero or less if a tick is due or runs.</returns>
    private static TimeSpan FindStepToNextTimer(ThrottleCluster cluster)
    {
        var clocks = cluster.Silos.Where(silo => silo.IsActive).Select(ThrottleCluster.ClockOf).ToArray();
        if (clocks.Any(clock => clock.IsTicking))
        {
            return TimeSpan.Zero;
        }

        var dueAt = clocks.SelectMany(clock => clock.WakeTimes).DefaultIfEmpty(Ticks.Never).Min();
        return TimeSpan.FromTicks(dueAt - cluster.Time.GetTimestamp());
    }
}
