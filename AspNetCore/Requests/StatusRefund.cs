using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.Core;

namespace Throttle.AspNetCore.Requests;

/// <summary>Gives the permits of one request back to the rules that do not count its status; see <see cref="ThrottleMiddlewareOptions.CountedStatuses"/>.</summary>
internal sealed partial class StatusRefund(
    IThrottle throttle, IDictionary<string, int[]> counted, HttpContext context, ThrottleFeature feature, Decision decision, ILogger log)
{
    // The status that the endpoint set. Outer middleware may replace it, such as a 401 by a redirect, and then both count.
    private int _endpointStatus;
    private int _isSettled;

    /// <summary>Waits for the response. The permits are back before the client has it, so that its next request finds them.</summary>
    public StatusRefund Watch()
    {
        context.Response.OnStarting(SettleAsync);

        // After an unhandled exception, the server answers 500 without the first callback.
        context.Response.OnCompleted(SettleAsync);
        return this;
    }

    public void NoteEndpointStatus() => _endpointStatus = context.Response.StatusCode;

    private async Task SettleAsync()
    {
        // A client that hangs up may have learned the outcome from the delay.
        if (Interlocked.Exchange(ref _isSettled, 1) != 0 || context.RequestAborted.IsCancellationRequested || !decision.Rules.Any(IsRefunded))
        {
            return;
        }

        try
        {
            await throttle.ReturnAsync(Admission.PartOf(decision, IsRefunded), CancellationToken.None).ConfigureAwait(false);

            // The header fields must not show a lockout that has just been lifted.
            feature.Replace(decision, Admission.PartOf(decision, rule => !IsRefunded(rule)));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            LogKept(log, context.Response.StatusCode, e);
        }
    }

    private bool IsRefunded(RuleDecision rule)
    {
        // A rule that has overflowed goes with its payer, so that the decision stays whole and keeps its id.
        if (rule.PaidBy is { } payer)
        {
            return decision.Rules.Any(other => other.Rule.Id == payer && IsRefunded(other));
        }

        return rule is { Limiter.Grant.Permits: > 0, Lease: null } && (IsUncounted(rule) || HasPaidOnlyForUncounted(rule));
    }

    private bool HasPaidOnlyForUncounted(RuleDecision payer)
    {
        var sources = decision.Rules.Where(other => other.PaidBy == payer.Rule.Id).ToList();
        return sources.Exists(IsUncounted) && sources.Where(HasOwnSay).All(IsUncounted);

        // A rule in the middle of a chain follows the first one. The rules of a remote throttle do not tell their place in a chain.
        bool HasOwnSay(RuleDecision source) => source.Rule.Overflow is null
            ? counted.ContainsKey(source.Rule.Id)
            : !sources.Exists(other => other.Rule.Overflow == source.Rule.Id);
    }

    private bool IsUncounted(RuleDecision rule) => counted.TryGetValue(rule.Rule.Id, out var statuses)
        && !statuses.Contains(context.Response.StatusCode) && !statuses.Contains(_endpointStatus);

    [LoggerMessage(1, LogLevel.Warning, "A response with status {Status} counts against its limit, because its permits could not be given back")]
    private static partial void LogKept(ILogger log, int status, Exception reason);
}
