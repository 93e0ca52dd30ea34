using System.Collections.Immutable;
using System.Threading.Channels;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The members of the cluster, as one silo sees them.</summary>
internal sealed class Membership(Silo silo) : IClusterMembershipService
{
    private readonly List<Channel<ClusterMembershipSnapshot>> _followers = [];

    public ClusterMembershipSnapshot CurrentSnapshot { get; private set; } =
        new(ImmutableDictionary<SiloAddress, ClusterMember>.Empty, new(0));

    public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates
    {
        get
        {
            var updates = Channel.CreateUnbounded<ClusterMembershipSnapshot>();
            updates.Writer.TryWrite(CurrentSnapshot);
            _followers.Add(updates);
            return updates.Reader.ReadAllAsync();
        }
    }

    /// <summary>The active silos, in order.</summary>
    public SiloAddress[] Active =>
        [.. CurrentSnapshot.Members.Values.Where(member => member.Status == SiloStatus.Active).Select(member => member.SiloAddress).Order()];

    public void See(ClusterMembershipSnapshot snapshot)
    {
        CurrentSnapshot = snapshot;
        _followers.ForEach(updates => updates.Writer.TryWrite(snapshot));
    }

    /// <summary>Reads the membership table.</summary>
    public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default)
    {
        var read = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        silo.After(TimeSpan.TicksPerMillisecond, "reads the members", Read);
        return new(read.Task);

        void Read()
        {
            // Without a connection, there is no answer. A caller that needs a version gets it when the connection is back.
            if (silo.Cluster.Network.ReachesStorage(silo))
            {
                silo.See(silo.Cluster.Members);
                read.SetResult();
            }
            else if (minimumVersion != default)
            {
                silo.After(TimeSpan.TicksPerSecond, "reads the members", Read);
            }
        }
    }

    public Task<bool> TryKill(SiloAddress siloAddress) => throw new NotSupportedException();
}
