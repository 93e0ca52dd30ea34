using Throttle.Client;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>Lets a silo that names an earlier format begin without shards, as that release does.</summary>
internal sealed class OldSiloStart(SiloFormat own, OwnedBuckets owned) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle)
    {
        if (own.Format < ClusterFormat.Shards)
        {
            owned.Shards.StartByKey();
        }
    }
}
