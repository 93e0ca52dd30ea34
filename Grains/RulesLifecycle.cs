using Throttle.Client.Rules;
using Throttle.Grains.Buckets;
using Throttle.Grains.Hosting;

namespace Throttle.Grains;

/// <summary>Fetches the cluster's rules before the silo counts as started, and follows changes until the silo stops.</summary>
internal sealed class RulesLifecycle(ClusterRules rules, RuleSourceWatch source, BucketContext context)
    : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle observer)
    {
        // Requesting the context here makes the start fail if the silo has no grain storage.
        rules.Changed += _ => context.SpreadRules();
        observer.Subscribe(
            nameof(RulesLifecycle),
            ServiceLifecycleStage.Active,
            cancellationToken => rules.StartInTimeAsync(source.FirstRules, cancellationToken),
            _ => rules.StopAsync());
    }
}
