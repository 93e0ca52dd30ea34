using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core.Local;
using Throttle.Server.Access;
using Throttle.Server.Audit;

namespace Throttle.Tests.Server;

/// <summary>Changes of buckets that nobody records.</summary>
internal static class TestAdmin
{
    /// <summary>Callers of a server without tokens.</summary>
    public static Callers Callers { get; } = new(() => null, null, TimeProvider.System);

    public static AdminBuckets Of(LocalThrottle throttle) =>
        new(throttle, throttle.Rules, new AuditTrail(TimeProvider.System, NullLogger<AuditTrail>.Instance, entries: null), TimeProvider.System);
}
