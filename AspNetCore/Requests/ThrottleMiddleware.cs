using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Endpoints;

namespace Throttle.AspNetCore.Requests;

/// <summary>The middleware, which asks for every request. It warns once if it runs too early to know an attribute that a rule needs.</summary>
/// <remarks>The builder of a pipeline does not tell what comes later, so the first request that shows the order does.</remarks>
internal sealed partial class ThrottleMiddleware(RequestDelegate next, ThrottleGate gate, IServiceProvider services, ILogger<ThrottleMiddleware> log)
{
    private readonly ThrottleMiddlewareOptions _options = services.GetRequiredService<IOptions<ThrottleMiddlewareOptions>>().Value;
    private readonly RewriteCheck _rewrites = services.GetRequiredService<RewriteCheck>();
    private int _missesSpellings;
    private int _isBeforeAuthentication;
    private int _isBeforeRouting;

    public async Task InvokeAsync(HttpContext context)
    {
        var asked = new RewriteCheck.AskedRequest(context.Request.PathBase, context.Request.Path, context.GetEndpoint());
        var (wasAuthenticated, wasRouted) = (IsAuthenticated(context), asked.Endpoint is not null);
        var hasBase = _options.PathBases.HasUntaken(context.Request);
        await gate.PassAsync(context, next).ConfigureAwait(false);
        _rewrites.Run(context, asked);
        if (!wasAuthenticated && IsAuthenticated(context))
        {
            Warn(ref _isBeforeAuthentication, "UseAuthentication", AttributeNames.User);
        }

        // The error page of an unknown path has an endpoint, too.
        var isRoutedLater = (!wasRouted || hasBase) && context.GetEndpoint() is not null;
        if (isRoutedLater && context.Response.StatusCode < StatusCodes.Status300MultipleChoices)
        {
            WarnOfEndpoint(context, hasBase);
        }
    }

    private void WarnOfEndpoint(HttpContext context, bool hasBase)
    {
        var method = hasBase ? "UsePathBase" : "UseRouting";
        Warn(ref _isBeforeRouting, method, AttributeNames.Route);
        var hasSpellings = !_options.ExactSpellings && EndpointForm.Of(context.GetEndpoint()) is { HasOtherPaths: true };
        if (hasSpellings && IsFirstLoss(ref _missesSpellings, AttributeNames.Path))
        {
            LogOtherPaths(log, method);
        }
    }

    private static bool IsAuthenticated(HttpContext context) => context.Features.Get<IAuthenticationFeature>() is not null;

    private void Warn(ref int isKnown, string method, string attribute)
    {
        if (IsFirstLoss(ref isKnown, attribute))
        {
            LogTooEarly(log, method, attribute);
        }
    }

    /// <summary>The rules of a server are not known here, so any of them may need the attribute.</summary>
    private bool IsFirstLoss(ref int isKnown, string attribute) =>
        Volatile.Read(ref isKnown) == 0 && Interlocked.Exchange(ref isKnown, 1) == 0
        && RulesInForce.Of(services)?.ReadAttributes.Contains(attribute) != false;

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "UseThrottle runs before {Method}, so rules miss other paths of an endpoint, such as /orders/007 for /orders/7; "
            + "move UseThrottle behind it")]
    private static partial void LogOtherPaths(ILogger log, string method);

    [LoggerMessage(1, LogLevel.Warning, "UseThrottle runs before {Method}, so rules never see the attribute '{Attribute}'; move UseThrottle behind it")]
    private static partial void LogTooEarly(ILogger log, string method, string attribute);
}
