using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>The middleware, which asks for every request. It warns once if it runs too early to know an attribute that a rule needs.</summary>
/// <remarks>The builder of a pipeline does not tell what comes later, so the first request that shows the order does.</remarks>
internal sealed partial class ThrottleMiddleware(RequestDelegate next, ThrottleGate gate, IServiceProvider services, ILogger<ThrottleMiddleware> log)
{
    private int _isBeforeAuthentication;
    private int _isBeforeRouting;

    public async Task InvokeAsync(HttpContext context)
    {
        var (wasAuthenticated, wasRouted) = (IsAuthenticated(context), context.GetEndpoint() is not null);
        await gate.PassAsync(context, next).ConfigureAwait(false);
        if (!wasAuthenticated && IsAuthenticated(context))
        {
            Warn(ref _isBeforeAuthentication, "UseAuthentication", AttributeNames.User);
        }

        // The error page of an unknown path has an endpoint, too.
        if (!wasRouted && context.GetEndpoint() is not null && context.Response.StatusCode < StatusCodes.Status300MultipleChoices)
        {
            Warn(ref _isBeforeRouting, "UseRouting", AttributeNames.Route);
        }
    }

    private static bool IsAuthenticated(HttpContext context) => context.Features.Get<IAuthenticationFeature>() is not null;

    private void Warn(ref int isKnown, string method, string attribute)
    {
        // The rules of a server are not known here, so any of them may need the attribute.
        if (Volatile.Read(ref isKnown) == 0 && Interlocked.Exchange(ref isKnown, 1) == 0
            && RulesInForce.Of(services)?.Rules.Any(rule => RuleNames.ReadBy(rule).Contains(attribute, StringComparer.Ordinal)) != false)
        {
            LogTooEarly(log, method, attribute);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "UseThrottle runs before {Method}, so rules never see the attribute '{Attribute}'; move UseThrottle behind it")]
    private static partial void LogTooEarly(ILogger log, string method, string attribute);
}
