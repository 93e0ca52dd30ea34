using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Waits;

/// <summary>Plays the callers of a story, and notes when each one goes.</summary>
internal sealed class WaitRun(WaitStory story, SimulatedBookHost host, Timeline timeline)
{
    private static readonly TimeSpan BetweenRenewals = TimeSpan.FromSeconds(1);

    private bool _isRestarting;
    private bool _isCrashing;

    private TimeProvider Clock => host.ProcessOf(0).Clock;

    /// <returns>The broken promise; null if there is none.</returns>
    public async Task<string?> RunAsync()
    {
        using var local = story.Engine == WaitEngine.InProcess ? new LocalThrottle(story.Rules, new() { TimeProvider = Clock }) : null;
        await host.EditAsync(async rules => await rules.ReplaceAsync(story.Rules));
        await SleepAsync(TimeSpan.FromMilliseconds(timeline.Fate.Between("the start of the story", 1000, 9000)));
        var start = host.Now.UtcTicks;
        var calls = story.Callers.Select(caller => CallAsync(caller, local ?? host.ProcessOf(caller.Process).Throttle));
        await Task.WhenAll([.. calls, RestartAsync(), StallAsync()]);
        return new WaitCheck(story, start).FindViolation();
    }

    /// <summary>Only persisted buckets keep their waiting callers through a crash.</summary>
    private async Task RestartAsync()
    {
        if (story.Engine == WaitEngine.RestartingSilos)
        {
            await SleepAsync(TimeSpan.FromSeconds(11));
            var isCrash = story.Rules.All(rule => rule.Durability == Durability.Persisted)
                && !story.Callers.Any(caller => caller.IsInnocent);
            _isRestarting = true;
            _isCrashing = isCrash;
            await host.RestartAsync((int)timeline.Fate.Between("the silo that restarts", 0, 2), isCrash);
            _isRestarting = false;
            _isCrashing = false;
        }
    }

    private async Task StallAsync()
    {
        if (story.Stall > TimeSpan.Zero)
        {
            await SleepAsync(TimeSpan.FromMilliseconds(timeline.Fate.Between("the start of the stall", 100, 10_000)));
            host.StallClient(story.Stall);
        }
    }

    private async Task CallAsync(Caller caller, IThrottle throttle)
    {
        await SleepAsync(caller.At);
        using var cancel = new CancellationTokenSource(caller.CancelsAfter ?? Timeout.InfiniteTimeSpan, Clock);
        try
        {
            var asking = caller.Reserves
                ? throttle.ReserveAsync(caller.Request, cancel.Token)
                : throttle.AcquireAsync(caller.Request, cancel.Token);
            caller.Decision = await asking;
            caller.AnsweredAt = host.Now.UtcTicks;
            caller.Lateness = LatenessOf(caller);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return;
        }

        timeline.Note($"waits: {caller} is {caller.Decision}");
        if (caller.Decision.IsAllowed && await WaitOutDelayAsync(caller.Decision, throttle, cancel.Token))
        {
            caller.WentAt = host.Now.UtcTicks;
            await WorkAsync(caller, throttle);
        }
    }

    private AllowedLateness LatenessOf(Caller caller)
    {
        if (caller.Request.MaxWait > TimeSpan.Zero)
        {
            return _isRestarting || story.Stall > TimeSpan.Zero ? AllowedLateness.Tolerance : AllowedLateness.None;
        }

        return _isCrashing ? AllowedLateness.Any : AllowedLateness.None;
    }

    /// <returns>False if the caller has given up, and returned what it can.</returns>
    private async Task<bool> WaitOutDelayAsync(Decision decision, IThrottle throttle, CancellationToken cancellationToken)
    {
        var end = host.Now + decision.Delay;
        while (end - host.Now is { Ticks: > 0 } left)
        {
            var givesUp = cancellationToken.IsCancellationRequested || !await RenewAsync(throttle, decision.Lease, end);
            if (host.Now > end)
            {
                // A crash has delayed the renewal. The caller must not go late, and a late return would add its permits.
                await throttle.EndLeaseAsync(decision.Lease!);
                return false;
            }

            if (givesUp)
            {
                await throttle.ReturnAsync(decision, CancellationToken.None);
                return false;
            }

            left = end - host.Now;
            await SleepAsync(left < BetweenRenewals ? left : BetweenRenewals);
        }

        return true;
    }

    /// <summary>A renewal just before the end could make the caller late.</summary>
    private async Task<bool> RenewAsync(IThrottle throttle, string? lease, DateTimeOffset end) =>
        lease is null || end - host.Now <= BetweenRenewals || await throttle.RenewLeaseAsync(lease) is not null;

    private async Task WorkAsync(Caller caller, IThrottle throttle)
    {
        if (caller.Decision!.Lease is { } lease)
        {
            await SleepAsync(caller.Works);
            await throttle.EndLeaseAsync(lease);
        }
    }

    private Task SleepAsync(TimeSpan duration)
    {
        var sleep = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        timeline.Add(timeline.Now + Math.Max(0, duration.Ticks), "a caller goes on", sleep.SetResult);
        return sleep.Task;
    }
}
