using Orleans.Storage;
using Throttle.Client;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Membership;

/// <summary>Recognizes the first silo that brings Throttle into an existing cluster. The silos that ended before it have lost no buckets.</summary>
internal sealed class FirstHost(HostMembership hosts, IGrainStorage? storage = null)
{
    // Orleans' memory storage consists of grains, so it cannot answer while no silo is active.
    private TimeSpan Patience => TimeSpan.FromSeconds(hosts.Outsiders.Any() ? 30 : 5);

    /// <summary>Returns the silos that have ended or are ending, if no silo has ever had a bucket; otherwise none.</summary>
    public async Task<SiloAddress[]> FindPredecessorsAsync(CancellationToken cancellationToken)
    {
        var members = hosts.CurrentSnapshot.Members.Values.ToArray();
        SiloAddress[] ended = [.. members.Where(member => member.Status.IsTerminating()).Select(member => member.SiloAddress)];
        if (storage is null || !hosts.MayBeMixed || ended.Length == 0 || Array.Exists(members, member => member.Status == SiloStatus.Active))
        {
            return [];
        }

        try
        {
            // No bucket answers before the cluster's first rules are stored.
            var rules = new GrainState<RulesRecord>(new());
            await storage.ReadStateAsync(RuleGrain.StateName, GrainId.Create(ClusterFormat.RuleGrain, IRuleGrain.Key), rules, cancellationToken)
                .WaitAsync(Patience, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            return rules.RecordExists ? [] : ended;
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // Counting them as lost is the safe side.
            return [];
        }
    }
}
