using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Gives the permits of one request back to the rules that do not count its status; see <see cref="ThrottleMiddlewareOptions.CountedStatuses"/>.</summary>
internal sealed partial class StatusRefund(
    IThrottle throttle, IDictionary<string, int[]> counted, HttpContext context, ThrottleFeature feature, Decision decision, ILogger log)
{
    // The status that the endpoint set. Outer middleware may replace it, such as a 401 by a redirect, and then both count.
    private int _endpointStatus;
    private int _isSettled;

    /// <summary>Runs the request. The permits are back before the client has the response, so that its next request finds them.</summary>
    public async Task RunAsync(Func<Task> next)
    {
        context.Response.OnStarting(SettleAsync);

        // After an unhandled exception, the server answers 500 without the first callback.
        context.Response.OnCompleted(SettleAsync);
        await next().ConfigureAwait(false);
        _endpointStatus = context.Response.StatusCode;
    }

    private async Task SettleAsync()
    {
        // A client that hangs up may have learned the outcome from the delay.
        if (Interlocked.Exchange(ref _isSettled, 1) != 0 || context.RequestAborted.IsCancellationRequested || !decision.Rules.Any(IsRefunded))
        {
            return;
        }

        try
        {
            // Only the decision of a single named rule has an id, which a part would lose.
            await throttle.ReturnAsync(decision.Rules.Count == 1 ? decision : PartOf(IsRefunded), CancellationToken.None).ConfigureAwait(false);

            // The header fields must not show a lockout that has just been lifted.
            feature.Replace(decision, PartOf(rule => !IsRefunded(rule)));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            LogKept(log, context.Response.StatusCode, e);
        }
    }

    private bool IsRefunded(RuleDecision rule) => rule is { Limiter.Grant.Permits: > 0, Lease: null }
        && counted.TryGetValue(rule.Rule.Id, out var statuses) && !statuses.Contains(context.Response.StatusCode) && !statuses.Contains(_endpointStatus);

    private Decision PartOf(Func<RuleDecision, bool> isIncluded)
    {
        RuleDecision[] rules = [.. decision.Rules.Where(isIncluded)];
        var decisive = Enumerable.Range(0, rules.Length).Where(i => rules[i].Rule.Mode == RuleMode.Enforce).OrderBy(i => rules[i].Limiter.Remaining).FirstOrDefault(-1);
        return Decision.Of(default, rules, decisive, isAllowed: true, TimeSpan.Zero, decision.At);
    }

    [LoggerMessage(1, LogLevel.Warning, "A response with status {Status} counts against its limit, because its permits could not be given back")]
    private static partial void LogKept(ILogger log, int status, Exception reason);
}
