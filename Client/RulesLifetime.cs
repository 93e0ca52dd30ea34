using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Client.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>
/// Starts and stops the rules together with the cluster client, or with a silo that lacks Throttle's grains, in whatever order the services were
/// registered. A silo that has the grains starts its rules itself.
/// </summary>
internal sealed class RulesLifetime(
    IServiceProvider services, ClusterCircuit circuit, IOptions<ThrottleClientOptions> options, ContactClock? clock = null)
    : ILifecycleParticipant<IClusterClientLifecycle>, ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(IClusterClientLifecycle lifecycle) => Subscribe(
        lifecycle, token => options.Value.StartsWithoutCluster ? Rules().StartAsync(seed: null, token) : Rules().StartInTimeAsync(seed: null, token));

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (!services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IOwnedBuckets)))
        {
            Subscribe(lifecycle, StartInBackgroundAsync);
        }
    }

    private void Subscribe(ILifecycleObservable lifecycle, Func<CancellationToken, Task> start)
    {
        circuit.Enable();
        lifecycle.Subscribe(nameof(RulesLifetime), ServiceLifecycleStage.Active, start, _ => Rules().StopAsync());
    }

    /// <summary>Lets the silo start after one time-out, because the silos with Throttle's grains may join later.</summary>
    private async Task StartInBackgroundAsync(CancellationToken cancellationToken) =>
        await Rules().StartAsync(seed: null, CancellationToken.None)
            .WaitAsync(Timeouts.OfCall(options.Value.Timeout), clock?.Time ?? TimeProvider.System, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Not a constructor parameter: the rules need the cluster client, which is still being created.
    private ClusterRules Rules() => services.GetRequiredService<ClusterRules>();
}
