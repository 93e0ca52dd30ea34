using Microsoft.Extensions.Options;
using Throttle.Client.Rules;
using Throttle.Grains.Buckets;

namespace Throttle.Grains;

/// <summary>Fetches the cluster's rules before the silo counts as started, and follows changes until the silo stops.</summary>
internal sealed class RulesLifecycle(ClusterRules rules, IOptions<BucketGrainOptions> options, BucketContext context)
    : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle observer)
    {
        // Requesting the context here makes the start fail if the silo has no grain storage.
        rules.Changed += _ => context.SpreadRules();
        observer.Subscribe(
            nameof(RulesLifecycle),
            ServiceLifecycleStage.Active,
            cancellationToken => rules.StartInTimeAsync(options.Value.FirstRules, cancellationToken),
            _ => rules.StopAsync());
    }
}
