using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Hosting;

/// <summary>Gives Throttle's grains their directory, and keeps a silo from joining hosts that use another one.</summary>
/// <remarks>
/// The grains have no <see cref="GrainDirectoryAttribute"/>, because a silo without that directory could then not route calls to them. Such a silo
/// finds no entry in its default directory and sends the call to a host, which forwards it to the owner.
/// </remarks>
internal sealed class ThrottleDirectory(IServiceProvider services, DirectorySetup setup, HostMembership hosts)
    : IGrainDirectoryResolver, ILifecycleParticipant<ISiloLifecycle>
{
    // Before this silo asks the other hosts for their time and their losses.
    private const int JoinStage = LossWatch.JoinStage - 2;

    // Only a crashed silo takes long to send its manifest. A private directory has to wait for that silo anyway.
    private static readonly TimeSpan PatienceIfPrivate = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PatienceIfShared = TimeSpan.FromSeconds(2);

    public bool TryResolveGrainDirectory(GrainType grainType, GrainProperties? properties, [NotNullWhen(true)] out IGrainDirectory? grainDirectory)
    {
        var isOurs = GrainClasses.All.Select(services.GetRequiredService<GrainTypeResolver>().GetGrainType).Contains(grainType);
        grainDirectory = isOurs ? services.GetKeyedService<IGrainDirectory>(ThrottleProviders.GrainDirectory) ?? setup.GetDistributed(services) : null;
        return grainDirectory is not null;
    }

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (!hosts.MayBeMixed)
        {
            return;
        }

        var distributed = setup.GetDistributed(services);
        var isPrivate = !services.GetKeyedServices<IGrainDirectory>(KeyedService.AnyKey).Contains(distributed);
        services.GetRequiredService<DirectoryMembers>().Choose(isOnlyHosts: isPrivate);
        if (!setup.IsAddedByApplication)
        {
            ((ILifecycleParticipant<ISiloLifecycle>)distributed).Participate(lifecycle);
        }

        lifecycle.Subscribe<ThrottleDirectory>(JoinStage, token => JoinAsync(isPrivate ? PatienceIfPrivate : PatienceIfShared, token));
    }

    private async Task JoinAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        // Orleans updates its view of the members in the background. It may still be empty, and nobody would be checked.
        await hosts.Refresh(cancellationToken: cancellationToken).ConfigureAwait(false);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        waiting.CancelAfter(patience);
        await hosts.IdentifyAsync(waiting.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (silo, properties) in hosts.ActiveHosts)
        {
            Check(silo, properties.GetValueOrDefault(DirectorySetup.Property));
        }
    }

    private void Check(SiloAddress silo, string? theirs)
    {
        if (theirs is null && setup.Kind == DirectorySetup.Private)
        {
            throw new OrleansConfigurationException(
                $"The silo {silo} runs Throttle 0.1.0, which changed the directory of all grains. Beside this silo, a grain could be activated twice. "
                + "Call UseThrottleServerDefaults() on this silo, or stop all silos before the upgrade.");
        }

        if (theirs is not null && theirs != setup.Kind)
        {
            throw new OrleansConfigurationException(
                $"Throttle's grain directory is {theirs} on the silo {silo} and {setup.Kind} on this one, so a grain could be activated twice. Use "
                + $"UseThrottleServerDefaults(), AddDistributedGrainDirectory() or a directory named '{ThrottleProviders.GrainDirectory}' on both or on neither, "
                + "or stop all silos before the change.");
        }
    }
}
