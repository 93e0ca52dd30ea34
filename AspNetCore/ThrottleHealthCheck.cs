using Microsoft.Extensions.Diagnostics.HealthChecks;
using Throttle.Core;
using Throttle.Core.Engine;

namespace Throttle.AspNetCore;

/// <summary>Reports whether the throttle can ask its buckets. The description reveals no addresses.</summary>
internal sealed class ThrottleHealthCheck(IThrottle throttle, IEnumerable<IHealthWarning> parts) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (parts.FindFault() is { } fault)
        {
            return HealthCheckResult.Unhealthy(fault);
        }

        if (await throttle.CheckHealthAsync(cancellationToken).ConfigureAwait(false) is { } failure)
        {
            return new(context.Registration.FailureStatus, $"{failure} {parts.JoinWarnings()}".TrimEnd());
        }

        // Never unhealthy: clients can fill the table, and must not be able to take the application out of service.
        return parts.JoinWarnings() is { } warning ? HealthCheckResult.Degraded(warning) : HealthCheckResult.Healthy();
    }
}
