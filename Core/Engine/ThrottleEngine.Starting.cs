using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <content>Starts granted calls, unless a pause, a block or a rule that spaces them keeps them back.</content>
public sealed partial class ThrottleEngine : ICallSpacing, IClockedThrottle
{
    /// <inheritdoc/>
    public ICallSpacing Spacing => this;

    TimeProvider IClockedThrottle.Time => _clock.Time;

    /// <inheritdoc/>
    public ValueTask<StartDecision> StartAsync(Decision decision, CancellationToken cancellationToken = default)
    {
        var granted = Granted(decision);
        return _blocks.Stop(decision) ? new(StartDecision.Of(StartAnswer.Expired)) : StartAsync(granted, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<StartDecision> StartAsync(
        ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken = default)
    {
        var granted = await FindGrantedAsync(request, at, cancellationToken).ConfigureAwait(false);
        return await StartAsync(granted, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask<bool> ReportStartedAsync(Decision decision, TimeSpan ago, CancellationToken cancellationToken = default) =>
        ReportStartedAsync(Granted(decision), ago, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<bool> ReportStartedAsync(
        ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken = default)
    {
        var granted = await FindGrantedAsync(request, at, cancellationToken).ConfigureAwait(false);
        return await ReportStartedAsync(granted, ago, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the grants of a decision.</summary>
    private List<CallGrant> Granted(Decision decision)
    {
        ArgumentNullException.ThrowIfNull(decision);
        if (!decision.IsAllowed)
        {
            throw new ArgumentException("The decision is a refusal: it granted nothing that could begin.", nameof(decision));
        }

        var granted = new List<CallGrant>();
        foreach (var answered in decision.Rules)
        {
            // If the key attributes changed, the same key means another bucket.
            if (answered is { Limiter.Grant.Permits: > 0, Rule.Limit.HasBuckets: true } or { PaidBy: not null }
                && CallForGrant(answered.Rule.BucketsId, answered.Key) is { } call
                && call.Rule.Key == answered.Rule.Key)
            {
                var grant = answered.Limiter.Grant;
                if (answered.Rule.CountsLocally)
                {
                    grant = grant with { ValidAt = LocalInstant.Told(grant.ValidAt, answered.IsLocal, [answered]) };
                }

                granted.Add(new(call, grant, Math.Max(0, decision.At.UtcTicks - grant.ValidAt)));
            }
        }

        return granted;
    }

    /// <summary>Returns the grants that a request got at an instant. A start takes no permits, so an unknown key may be guessed.</summary>
    private async ValueTask<List<CallGrant>> FindGrantedAsync(
        ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken)
    {
        var chosen = await _writtenKeys.MatchEarlierAsync(request, isFree: false, cancellationToken).ConfigureAwait(false);
        BucketCall[] calls = [.. chosen.Calls, .. chosen.Failed?.Calls ?? []];
        return [.. calls.Select(call => new CallGrant(call, GrantOf(call), 0))];

        Grant GrantOf(BucketCall call) => new(1, LocalInstant.ForRule(at.UtcTicks, call.Rule, calls.Select(one => one.Rule)));
    }

    private static bool IsSpaced(CallGrant granted) => granted.Call.Rule is { Mode: RuleMode.Enforce, Limit: SpacingSpec };

    /// <summary>
    /// Asks each rule in order whether the call may start. If a later rule makes the call wait, all rules are asked again afterwards, which
    /// is safe until the call is made.
    /// </summary>
    private async ValueTask<StartDecision> StartAsync(List<CallGrant> granted, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var isBlocked = granted.Exists(each => _blocks.Stop(each.Call));
        if (isBlocked || await Pauses.ReadAsync(granted.Select(each => each.Call), cancellationToken).ConfigureAwait(false) > 0)
        {
            return StartDecision.Of(StartAnswer.Expired);
        }

        var all = StartDecision.Free;
        foreach (var (call, grant, lagTicks) in granted.Where(IsSpaced))
        {
            var begin = await _buckets.RunAsync(call, new StartOp(grant, lagTicks), cancellationToken).ConfigureAwait(false);
            all = all.And(begin.Error is { } error
                ? StartDecision.Failed(error, call.Rule.OnError != OnError.Deny)
                : StartDecision.Of(begin.IsStale ? StartAnswer.Unspaced : begin.Value));
            if (all.Outcome != PermitOutcome.Started)
            {
                return all;
            }
        }

        return all;
    }

    private async ValueTask<bool> ReportStartedAsync(
        List<CallGrant> granted, TimeSpan ago, CancellationToken cancellationToken)
    {
        if (ago < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(ago), ago, $"ago is {ago}; use zero or more.");
        }

        var isOfUse = false;
        foreach (var (call, grant, _) in granted.Where(IsSpaced))
        {
            isOfUse |= (await _buckets.RunAsync(call, new ReportStartedOp(grant, ago.Ticks), cancellationToken).ConfigureAwait(false)).Value;
        }

        return isOfUse;
    }

    /// <summary>The grant of one rule for a call.</summary>
    /// <param name="Call">The bucket.</param>
    /// <param name="Grant">The grant.</param>
    /// <param name="LagTicks">How much later than this grant the call is due, because other rules granted a later instant.</param>
    private readonly record struct CallGrant(BucketCall Call, Grant Grant, long LagTicks);
}
