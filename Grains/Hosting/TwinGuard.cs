using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Hosting;

/// <summary>Keeps one activation of each queue and single grain under <see cref="DirectorySetup.IsFallback"/>.</summary>
/// <remarks>
/// A silo without the directory takes over a range of it, but not its entries. So in a cluster with such silos, a starting grain asks the
/// other hosts. If one has the grain, it enters that activation into the directory again, and ends.
/// </remarks>
internal sealed partial class TwinGuard(IServiceProvider services, DirectorySetup setup, ILogger<TwinGuard> log)
    : IConfigureGrainContextProvider, IConfigureGrainContext
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<GrainId, IGrainContext> _grains = [];

    // Orleans creates this class before the services that call grains.
    private HostMembership Hosts => field ??= services.GetRequiredService<HostMembership>();

    private SiloAgents Agents => field ??= services.GetRequiredService<SiloAgents>();

    public void WarnOfFallback()
    {
        if (setup.IsFallback)
        {
            LogFallback(log);
        }
    }

    public bool TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        var isGuarded = setup.IsFallback
            && services.GetRequiredService<ThrottleDirectory>().TryResolveGrainDirectory(grainType, properties, out _)
            && services.GetRequiredService<PlacementStrategyResolver>().GetPlacementStrategy(grainType).IsUsingGrainDirectory;
        configurator = isGuarded ? this : null;
        return isGuarded;
    }

    public void Configure(IGrainContext context) => context.ObservableLifecycle.Subscribe(
        nameof(TwinGuard), GrainLifecycleStage.First, token => StartAsync(context, token), _ => StopAsync(context));

    /// <inheritdoc cref="ISiloAgent.FindActivationsAsync"/>
    public GrainAddress[] Find(GrainId grain) => _grains.TryGetValue(grain, out var context) ? [context.Address] : [];

    private async Task StartAsync(IGrainContext context, CancellationToken cancellationToken)
    {
        // In this order: of two grains that start at once, at least one sees the other.
        _grains[context.GrainId] = context;
        if (await FindTwinAsync(context.Address, cancellationToken).ConfigureAwait(false) is not { } twin)
        {
            return;
        }

        await StopAsync(context).ConfigureAwait(false);
        await setup.GetDistributed(services).Register(twin, context.Address, cancellationToken).ConfigureAwait(false);

        // This cancels the start, and Orleans forwards the calls. It must not run on the grain's scheduler; see BucketGrain.
        var reason = new DeactivationReason(DeactivationReasonCode.DuplicateActivation, "Another host has the grain.");
        await Task.Run(() => context.Deactivate(reason, CancellationToken.None), CancellationToken.None).ConfigureAwait(false);
    }

    private Task StopAsync(IGrainContext context)
    {
        _grains.TryRemove(KeyValuePair.Create(context.GrainId, context));
        return Task.CompletedTask;
    }

    /// <summary>Asks until every other host has answered, or has ended.</summary>
    private async Task<GrainAddress?> FindTwinAsync(GrainAddress own, CancellationToken cancellationToken)
    {
        await Hosts.IdentifyAsync(cancellationToken).ConfigureAwait(false);
        while (Hosts.Outsiders.Any())
        {
            var others = Hosts.CurrentSnapshot.Members.Values
                .Where(member => member.Status is SiloStatus.Active or SiloStatus.ShuttingDown)
                .Select(member => member.SiloAddress)
                .Where(host => !host.Equals(own.SiloAddress) && MayGuard(host));
            var asking = Agents.AskAsync<GrainAddress[]>(others, agent => agent.FindActivationsAsync(own.GrainId)!, cancellationToken);
            var answers = await asking.ConfigureAwait(false);
            if (!answers.Contains(null))
            {
                return answers.SelectMany(answer => answer!).FirstOrDefault();
            }

            await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>A host that knows Orleans' internals keeps no list, and may not know the call.</summary>
    private bool MayGuard(SiloAddress host) =>
        !Hosts.ActiveHosts.Any(other => other.Silo.Equals(host) && !other.Properties.ContainsKey(DirectorySetup.FallbackProperty));

    [LoggerMessage(1, LogLevel.Warning,
        "This version of Orleans builds its distributed grain directory in another way than 10.4, so Throttle uses it unchanged. After a "
        + "crash, queues wait for its RangeLeaseDuration. Beside silos without Throttle, each new queue asks all hosts. Upgrade Throttle")]
    private static partial void LogFallback(ILogger log);
}
