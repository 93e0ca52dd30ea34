using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Asks the throttle for an endpoint's rule. If that rule is missing, its last <c>on-error</c> answers. Safe for concurrent use.
/// </summary>
internal sealed class EndpointThrottle(IThrottle throttle, MissingRules missing, TimeProvider? time = null) : IDisposable
{
    private static readonly Failure Gone = Failure.Of(FailureReason.RulesDiffer);

    private readonly Lazy<OutageLimits> _removed = new(() => OutageLimits.ForRemovedRules(time ?? TimeProvider.System));

    public IThrottle Inner => throttle;

    public ValueTask<Decision> AcquireAsync(in ThrottleRequest request, CancellationToken cancellationToken)
    {
        return request.Rule is null
            ? throttle.AcquireAsync(request, cancellationToken)
            : AskAsync(request, Asked.WhenDue, cancellationToken);
    }

    public ValueTask<Decision> PeekAsync(in ThrottleRequest request, CancellationToken cancellationToken)
    {
        return request.Rule is null ? throttle.PeekAsync(request, cancellationToken) : AskAsync(request, Asked.Peek, cancellationToken);
    }

    /// <summary>Returns the throttle that takes back the permits and leases of a decision.</summary>
    public IThrottle OwnerOf(Decision decision) =>
        _removed.IsValueCreated && _removed.Value.HasMade(decision) ? _removed.Value.Throttle : throttle;

    public void Dispose()
    {
        if (_removed.IsValueCreated)
        {
            _removed.Value.Dispose();
        }
    }

    private async ValueTask<Decision> AskAsync(ThrottleRequest request, Asked asked, CancellationToken cancellationToken)
    {
        try
        {
            var asking = asked == Asked.Peek
                ? throttle.PeekAsync(request, cancellationToken)
                : throttle.AcquireAsync(request, cancellationToken);
            var decision = await asking.ConfigureAwait(false);
            missing.Learn(decision);
            return decision;
        }
        catch (UnknownRuleException unknown) when (unknown.RuleId != request.Rule && request.Others.Length > 0)
        {
            // The later rules are then asked in their turn.
            return await AskAsync(Alone(request), asked, cancellationToken).ConfigureAwait(false);
        }
        catch (UnknownRuleException unknown) when (unknown.RuleId == request.Rule && !IsMistake(unknown))
        {
            return await AskWithoutAsync(Alone(request), unknown, asked, cancellationToken).ConfigureAwait(false);
        }
    }

    private static ThrottleRequest Alone(in ThrottleRequest request) => request.Split()[0];

    /// <summary>Rules in this process are deployed together with its endpoints.</summary>
    private bool IsMistake(UnknownRuleException unknown) => throttle.AnswersAtOnce && missing.FindLast(unknown.RuleId) is null;

    private ValueTask<Decision> AskWithoutAsync(ThrottleRequest request, UnknownRuleException unknown, Asked asked, CancellationToken token)
    {
        missing.Note(unknown);
        if (missing.FindLast(unknown.RuleId) is not { } last)
        {
            var onError = Decorators.Find<IFailsWithoutRule>(throttle)?.OnError ?? OnError.Allow;
            return new(Decision.Now(new(LimitBy.Unlimited(unknown.RuleId) with { OnError = onError }, "", Gone)));
        }

        return missing.FindNewId(last) is { } renamed
            ? AskAsync(request with { Rule = renamed }, asked, token)
            : _removed.Value.AskAsync(missing.Removed, request, asked, token);
    }
}
