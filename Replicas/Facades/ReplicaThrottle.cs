using System.Diagnostics.CodeAnalysis;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Replicas;

/// <summary>The throttle of a replica. It asks the private silo, or answers alone.</summary>
/// <remarks>
/// A deployment must not refuse clients, or spend their balances for free. So calls of those kinds wait for a join that is under way.
/// </remarks>
internal sealed class ReplicaThrottle(Replica replica) : DelegatingThrottle, IClockedThrottle, ILeaseAnswers, ICallSpacing
{
    public override bool AnswersAtOnce => false;

    public override ICallSpacing Spacing => this;

    public TimeProvider Time => replica.Time;

    protected override IThrottle Inner => replica.Throttle;

    public override ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        replica.IsJoining ? AcquireWhileJoiningAsync(request, cancellationToken) : Inner.AcquireAsync(request, cancellationToken);

    public override ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        replica.IsJoining ? ReserveWhileJoiningAsync(request, cancellationToken) : Inner.ReserveAsync(request, cancellationToken);

    public override bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision)
    {
        decision = null;
        return !replica.IsJoining && Inner.TryReserve(request, out decision);
    }

    public override async ValueTask<IReadOnlyList<Decision>> ReserveEachAsync(
        IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken = default)
    {
        if (replica.IsJoining && replica.Rules.Current.Rules.Any(MayNeedCluster))
        {
            await replica.WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        }

        return await Inner.ReserveEachAsync(requests, cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken = default)
    {
        await WaitIfNeededAsync(request, cancellationToken).ConfigureAwait(false);
        return await Inner.PeekAsync(request, cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask<Decision> ReturnAsync(
        ThrottleRequest request, DateTimeOffset? at = null, CancellationToken cancellationToken = default)
    {
        await replica.WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        return await Inner.ReturnAsync(request, at, cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default)
    {
        // The cluster has granted these permits through a silo that is being replaced.
        if (replica.IsJoining && decision.Rules.Any(answer => answer is { IsLocal: false, Limiter.Grant.Permits: > 0 }))
        {
            await replica.WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        }

        return await Inner.ReturnAsync(decision, cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        string hold, long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default)
    {
        await replica.WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        return await Inner.SettleAsync(hold, cost, attributes, cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask<RuleDecision?> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default)
    {
        await replica.WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        return await Inner.InspectAsync(ruleId, key, cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask<Answer<TResult>?> RunAsync<TResult>(
        string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken = default)
    {
        await replica.WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        return await Inner.RunAsync(ruleId, key, op, cancellationToken).ConfigureAwait(false);
    }

    public override ValueTask<Failure?> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        replica.Silo?.Throttle.CheckHealthAsync(cancellationToken) ?? new(Failure.Of(FailureReason.NotConnected));

    public ValueTask<Answer<bool>> TryEndLeaseAsync(string lease, CancellationToken cancellationToken) =>
        ((ILeaseAnswers)Inner).TryEndLeaseAsync(lease, cancellationToken);

    public ValueTask<Answer<DateTimeOffset?>> TryRenewLeaseAsync(string lease, CancellationToken cancellationToken) =>
        ((ILeaseAnswers)Inner).TryRenewLeaseAsync(lease, cancellationToken);

    public ValueTask<StartDecision> StartAsync(Decision decision, CancellationToken cancellationToken = default) =>
        Inner.Spacing.StartAsync(decision, cancellationToken);

    public ValueTask<StartDecision> StartAsync(ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken = default) =>
        Inner.Spacing.StartAsync(request, at, cancellationToken);

    public ValueTask<bool> ReportStartedAsync(Decision decision, TimeSpan ago, CancellationToken cancellationToken = default) =>
        Inner.Spacing.ReportStartedAsync(decision, ago, cancellationToken);

    public ValueTask<bool> ReportStartedAsync(
        ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken = default) =>
        Inner.Spacing.ReportStartedAsync(request, at, ago, cancellationToken);

    private static bool MayNeedCluster(Rule rule) =>
        rule.Mode == RuleMode.Enforce && (rule.OnError == OnError.Deny || rule.AllLimits.Any(limit => limit is CreditsSpec));

    private async ValueTask<Decision> AcquireWhileJoiningAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        await WaitIfNeededAsync(request, cancellationToken).ConfigureAwait(false);
        return await Inner.AcquireAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<Decision> ReserveWhileJoiningAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        await WaitIfNeededAsync(request, cancellationToken).ConfigureAwait(false);
        return await Inner.ReserveAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask WaitIfNeededAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        replica.Start();
        if (!replica.IsJoining || !replica.Rules.Current.Rules.Any(MayNeedCluster))
        {
            return;
        }

        var seen = await Inner.PeekAsync(request with { Id = null }, cancellationToken).ConfigureAwait(false);
        if (seen.Rules.Any(answer => answer.Error is not null && MayNeedCluster(answer.Rule)))
        {
            await replica.WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
