using Throttle.Core;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>A way into the cluster: the gRPC client of one silo, or the Orleans client if <paramref name="Silo"/> is null.</summary>
internal sealed record Route(IThrottle Throttle, Member? Silo)
{
    public bool IsOpen => Silo?.IsServing != false;

    public override string ToString() => Silo?.Name ?? "the Orleans client";
}
