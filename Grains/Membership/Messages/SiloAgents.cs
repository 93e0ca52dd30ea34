using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Membership;

/// <summary>Calls the other silos.</summary>
/// <param name="find">Returns the reference of a silo's agent.</param>
/// <param name="membership">The members of the cluster that host Throttle.</param>
/// <param name="time">Measures time-outs.</param>
internal sealed class SiloAgents(
    Func<SiloAddress, ISiloAgent> find, IClusterMembershipService membership, [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time)
    : IRuleVersions
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private Seen? _seen;

    /// <summary>The active silos that host Throttle, in order. Do not change the array.</summary>
    public SiloAddress[] ActiveSilos
    {
        get
        {
            var (snapshot, seen) = (membership.CurrentSnapshot, Volatile.Read(ref _seen));
            if (!ReferenceEquals(snapshot, seen?.Snapshot))
            {
                seen = new(snapshot, [.. snapshot.Members.Values.Where(m => m.Status == SiloStatus.Active).Select(m => m.SiloAddress).Order()]);
                Volatile.Write(ref _seen, seen);
            }

            return seen!.Active;
        }
    }

    /// <summary>Returns the hosts that a joining silo must ask, in order: the active ones, or else those that are stopping.</summary>
    public SiloAddress[] FindHosts()
    {
        var members = membership.CurrentSnapshot.Members.Values;
        var status = members.Any(member => member.Status == SiloStatus.Active) ? SiloStatus.Active : SiloStatus.ShuttingDown;
        return [.. members.Where(member => member.Status == status).Select(member => member.SiloAddress).Order()];
    }

    /// <summary>Whether the cluster has declared the silo with this consistent hash code dead.</summary>
    public bool IsDead(int silo) => membership.CurrentSnapshot.Members.Values
        .Any(member => member.Status == SiloStatus.Dead && member.SiloAddress.GetConsistentHashCode() == silo);

    /// <summary>Asks buckets of one silo; see <see cref="ISiloAgent.AskEachAsync"/>.</summary>
    public ValueTask<BucketReply[]> AskEachAsync(SiloAddress silo, BatchWire batch, TimeSpan patience, long nowTicks, int caller) =>
        find(silo).AskEachAsync(batch, patience, nowTicks, caller);

    /// <inheritdoc cref="ILateReplyGrain.GetLateReplyAsync"/>
    public Task<BucketReply> GetLateReplyAsync(int silo, Guid id)
    {
        // A silo that has begun to stop still answers.
        var living = membership.CurrentSnapshot.Members.Values.Where(member => member.Status != SiloStatus.Dead);
        var keeper = living.FirstOrDefault(member => member.SiloAddress.GetConsistentHashCode() == silo);
        return keeper is null
            ? Task.FromResult(new BucketReply { Status = BucketStatus.Failed })
            : find(keeper.SiloAddress).GetLateReplyAsync(id);
    }

    /// <summary>Asks all of these silos at once.</summary>
    /// <returns>The answers in the order of the silos; null for a silo that failed or took longer than a second, and after a cancellation.</returns>
    public Task<TResult?[]> AskAsync<TResult>(
        IEnumerable<SiloAddress> silos, Func<ISiloAgent, Task<TResult?>> ask, CancellationToken cancellationToken) =>
        Task.WhenAll(silos.Select(silo => AskAsync(silo, ask, Patience, cancellationToken)));

    /// <summary>Asks one silo.</summary>
    /// <returns>Null if it has failed or taken longer, and after a cancellation.</returns>
    public async Task<TResult?> AskAsync<TResult>(
        SiloAddress silo, Func<ISiloAgent, Task<TResult?>> ask, TimeSpan patience, CancellationToken cancellationToken)
    {
        try
        {
            // The time-out is in real time, because it is about a machine, not about a rule.
            return await ask(find(silo)).WaitAsync(Timeouts.OfStep(patience, time), time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception)
        {
            return default;
        }
    }

    /// <summary>Tells silos that another one has said goodbye.</summary>
    /// <returns>Those that have confirmed it.</returns>
    public async Task<SiloAddress[]> TellGoodbyeAsync(SiloAddress leaving, SiloAddress[] listeners, CancellationToken cancellationToken)
    {
        var haveHeard = await AskAsync(listeners, CallAsync, cancellationToken).ConfigureAwait(false);
        return [.. listeners.Where((_, i) => haveHeard[i])];

        async Task<bool> CallAsync(ISiloAgent agent)
        {
            await agent.GoodbyeAsync(leaving).ConfigureAwait(false);
            return true;
        }
    }

    /// <summary>Whether at least one of these silos answers within a second.</summary>
    public async Task<bool> IsAnyAliveAsync(IEnumerable<SiloAddress> silos, CancellationToken cancellationToken) =>
        Array.Exists(await AskVersionsAsync(silos, cancellationToken).ConfigureAwait(false), version => version is not null);

    public async ValueTask<IReadOnlyList<NodeRules>> GetAsync(CancellationToken cancellationToken = default)
    {
        var silos = ActiveSilos;
        var versions = await AskVersionsAsync(silos, cancellationToken).ConfigureAwait(false);
        return
        [
            .. silos.Select((silo, i) => new NodeRules(silo.ToParsableString(), versions[i]))
                .OrderBy(node => node.Node, StringComparer.Ordinal),
        ];
    }

    private Task<long?[]> AskVersionsAsync(IEnumerable<SiloAddress> silos, CancellationToken cancellationToken) =>
        AskAsync<long?>(silos, async agent => await agent.GetRulesVersionAsync().ConfigureAwait(false), cancellationToken);

    private sealed record Seen(ClusterMembershipSnapshot Snapshot, SiloAddress[] Active);
}
