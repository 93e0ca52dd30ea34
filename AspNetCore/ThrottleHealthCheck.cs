using Microsoft.Extensions.Diagnostics.HealthChecks;
using Throttle.Core;

namespace Throttle.AspNetCore;

/// <summary>Reports whether the throttle can ask its buckets. The description reveals no addresses.</summary>
internal sealed class ThrottleHealthCheck(IThrottle throttle) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await throttle.CheckHealthAsync(cancellationToken).ConfigureAwait(false) is { } failure
            ? new(context.Registration.FailureStatus, failure.ToString())
            : HealthCheckResult.Healthy();
}
