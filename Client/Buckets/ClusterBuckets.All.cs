using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Client.Buckets;

/// <content>Requests with several rules, and batches.</content>
internal sealed partial class ClusterBuckets : IDistantBuckets
{
    // The calls to shadow rules that nobody waits for any more.
    private int _lateShadows;

    public bool TryAcquireAll(ReadOnlySpan<BucketCall> calls, Span<Answer<LimiterDecision>> answers) => _dispatcher.TryAcquireAll(calls, answers, withShadows: true);

    public async ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        if (LeaseFirstAcquisition.IsNeeded(calls, maxWaitTicks))
        {
            return await new LeaseFirstAcquisition(this, _clock, calls).AcquireAsync(maxWaitTicks, waitUntilDue, cancellationToken).ConfigureAwait(false);
        }

        var all = new AllOrNone(_dispatcher, _clock, calls, RuleMode.Enforce, maxWaitTicks);
        await CancellablyAsync(all.AcquireAsync([Range.All]), () => GiveBackAsync(all), cancellationToken).ConfigureAwait(false);
        return waitUntilDue
            ? await GrantedWait.WaitAsync(all.Answers, _clock.Now, _time, _clock, GiveBackOneAsync, cancellationToken).ConfigureAwait(false)
            : all.Answers;

        async ValueTask GiveBackOneAsync(int place, Grant grant) => await RunAsync(calls[place], new ReturnOp(grant), CancellationToken.None).ConfigureAwait(false);
    }

    public async ValueTask<Answer<LimiterDecision>[]> AcquireEachAsync(
        BucketCall[] calls, Range[] requests, Action<BucketCall, Answer<LimiterDecision>, bool> onLate, CancellationToken cancellationToken)
    {
        var all = new AllOrNone(_dispatcher, _clock, calls, RuleMode.Enforce);
        var shadows = Array.Exists(calls, static call => call.Rule.Mode == RuleMode.Shadow) ? new AllOrNone(_dispatcher, _clock, calls, RuleMode.Shadow) : null;
        var deciding = all.AcquireAsync(requests);
        var shadowing = shadows?.ShadowAsync(requests, all, deciding) ?? Task.CompletedTask;
        await (cancellationToken.CanBeCanceled ? CancellablyAsync(deciding, GiveAllBackAsync, cancellationToken) : deciding).ConfigureAwait(false);
        var isInTime = await IsInTimeAsync(shadowing).ConfigureAwait(false);
        foreach (var i in shadows?.PlacesOf(Range.All) ?? [])
        {
            all.Answers[i] = isInTime ? shadows!.Answers[i] : Answer<LimiterDecision>.Failed(IDistantBuckets.Late);
        }

        (isInTime ? null : ReportLateAsync(shadows!))?.Ignore();
        return all.Answers;

        async Task GiveAllBackAsync()
        {
            await GiveBackAsync(all).ConfigureAwait(false);
            await shadowing.ConfigureAwait(false);
            await (shadows is null ? Task.CompletedTask : GiveBackAsync(shadows)).ConfigureAwait(false);
        }

        async Task ReportLateAsync(AllOrNone late)
        {
            await shadowing.ConfigureAwait(false);
            Array.ForEach(requests, request => late.PlacesOf(request).ToList().ForEach(i => onLate(calls[i], late.Answers[i], !all.IsRefused(request))));
        }
    }

    /// <remarks>A healthy bucket answers within a fortieth of the time-out. While any has not, nobody waits for shadow rules at all.</remarks>
    public async ValueTask<bool> IsInTimeAsync(Task shadows)
    {
        if (shadows.IsCompleted)
        {
            return true;
        }

        var isWaitedFor = Volatile.Read(ref _lateShadows) == 0;
        var grace = WatchAsync();
        await (isWaitedFor ? grace : Task.CompletedTask).ConfigureAwait(false);
        return shadows.IsCompleted;

        async Task WatchAsync()
        {
            await shadows.WaitAsync(_timeout / 40, _calls.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            (shadows.IsCompleted ? null : CountAsync())?.Ignore();
        }

        async Task CountAsync()
        {
            Interlocked.Increment(ref _lateShadows);
            await shadows.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _lateShadows);
        }
    }

    private static Task GiveBackAsync(AllOrNone all) => all.GiveBackAsync([.. all.PlacesOf(Range.All)]);
}
