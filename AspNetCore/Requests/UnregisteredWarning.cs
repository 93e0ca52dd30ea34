using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Throttle.AspNetCore.Requests;

/// <summary>Warns at the first request of an action whose <see cref="ThrottleAttribute"/> nothing enforces. As a filter, it does nothing.</summary>
internal sealed partial class UnregisteredWarning(string rule) : IFilterFactory
{
    public bool IsReusable => true;

    public IFilterMetadata CreateInstance(IServiceProvider serviceProvider)
    {
        if (serviceProvider.GetService<RegisteredParts>() is null && serviceProvider.GetService<ILogger<ThrottleAttribute>>() is { } log)
        {
            LogUnregistered(log, rule);
        }

        return this;
    }

    [LoggerMessage(1, LogLevel.Warning, "[Throttle(\"{Rule}\")] limits nothing; call AddThrottleMiddleware on the application's services")]
    private static partial void LogUnregistered(ILogger log, string rule);
}
