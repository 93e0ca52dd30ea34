using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;
using Throttle.Core.Time;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Hosting;

/// <summary>Gives Throttle's grains their directory, and runs the <see cref="JoinCheck"/> before the silo takes part in it.</summary>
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
    private static readonly TimeSpan PatienceIfShared = Timeouts.OfStep(TimeSpan.FromSeconds(2));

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

        var check = services.GetRequiredService<JoinCheck>();
        lifecycle.Subscribe<ThrottleDirectory>(JoinStage, token => check.RunAsync(isPrivate ? PatienceIfPrivate : PatienceIfShared, token));
    }
}
