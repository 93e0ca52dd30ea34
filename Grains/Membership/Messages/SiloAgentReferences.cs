using Orleans.Runtime.Services;

namespace Throttle.Grains.Membership;

/// <summary>Finds the agents of the other silos. Orleans offers this only to classes that inherit its client.</summary>
internal sealed class SiloAgentReferences(IServiceProvider services) : GrainServiceClient<ISiloAgent>(services)
{
    public ISiloAgent Find(SiloAddress silo) => GetGrainService(silo);
}
