using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;

namespace Throttle.Tests.Server.Protocols;

/// <summary>A throttle in which the changes of some rules fail. Like a real one, it makes a change only if the failure leaves the outcome unknown.</summary>
internal sealed class LossyThrottle(IThrottle inner) : DelegatingThrottle
{
    /// <summary>The failure of each change; null for none.</summary>
    public Failure? Failure { get; set; }

    /// <summary>The only rule whose part of a decision or a settlement fails; null for all.</summary>
    public string? Rule { get; set; }

    protected override IThrottle Inner => inner;

    private bool HasEffect => Failure is not { IsOutcomeUnknown: false };

    public override async ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        Spoil(await (HasEffect ? inner.AcquireAsync(request, cancellationToken) : inner.PeekAsync(request, cancellationToken)));

    public override async ValueTask<Decision> ReturnAsync(ThrottleRequest request, DateTimeOffset? at = null, CancellationToken cancellationToken = default) =>
        Spoil(await (HasEffect ? inner.ReturnAsync(request, at, cancellationToken) : inner.PeekAsync(request with { Id = null }, cancellationToken)));

    public override async ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        string hold, long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default) =>
        [.. (await inner.SettleAsync(hold, cost, attributes, cancellationToken)).Select(one => Fails(one.Rule.Id) ? one with { Settlement = null, Error = Failure } : one)];

    public override async ValueTask<Answer<TResult>?> RunAsync<TResult>(string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken = default)
    {
        var answer = HasEffect ? await inner.RunAsync(ruleId, key, op, cancellationToken) : null;
        return Failure is { } failure ? Answer<TResult>.Failed(failure) : answer;
    }

    private bool Fails(string rule) => Failure is not null && (Rule ?? rule) == rule;

    private Decision Spoil(Decision decision) => Failure is not { } failure ? decision : Decision.Of(
        default, [.. decision.Rules.Select(one => Fails(one.Rule.Id) ? new RuleDecision(one.Rule, one.Key, failure) : one)], 0, isAllowed: false, default, decision.At);
}
