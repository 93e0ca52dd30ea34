using Microsoft.Extensions.Diagnostics.HealthChecks;
using Throttle.Core;
using Throttle.Hosting.Engines;

namespace Throttle.AspNetCore;

/// <summary>Reports whether the throttle can ask its buckets. The description reveals no addresses.</summary>
internal sealed class ThrottleHealthCheck(IThrottle throttle, BucketWarnings? buckets = null) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (await throttle.CheckHealthAsync(cancellationToken).ConfigureAwait(false) is { } failure)
        {
            return new(context.Registration.FailureStatus, failure.ToString());
        }

        // Never unhealthy: clients can fill the table, and must not be able to take the application out of service.
        return buckets?.Health is { } warning ? HealthCheckResult.Degraded(warning) : HealthCheckResult.Healthy();
    }
}
