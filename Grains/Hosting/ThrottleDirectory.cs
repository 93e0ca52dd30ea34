using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;
using Throttle.Core.Time;

namespace Throttle.Grains.Hosting;

/// <summary>Gives Throttle's grains their directory, and runs the <see cref="JoinCheck"/> before the silo takes part in it.</summary>
/// <remarks>
/// The grains have no <see cref="GrainDirectoryAttribute"/>, because a silo without that directory could then not route calls to them. Such a silo
/// finds no entry in its default directory and sends the call to a host, which forwards it to the owner.
/// </remarks>
internal sealed class ThrottleDirectory(IServiceProvider services, DirectorySetup setup)
    : IGrainDirectoryResolver
{
    // Only a crashed silo takes long to send its manifest. A private directory has to wait for that silo anyway.
    private static readonly TimeSpan PatienceIfPrivate = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PatienceIfShared = Timeouts.OfStep(TimeSpan.FromSeconds(2));

    public bool TryResolveGrainDirectory(GrainType grainType, GrainProperties? properties, [NotNullWhen(true)] out IGrainDirectory? grainDirectory)
    {
        try
        {
            grainDirectory = FindDirectory(grainType);
        }
        catch (ObjectDisposedException)
        {
            // A late message has reached a disposed silo. Orleans would let the exception end the process.
            grainDirectory = null;
        }

        return grainDirectory is not null;
    }

    /// <summary>Chooses the silos that share the directory, and lets Orleans' directory follow the silo's life.</summary>
    public void Connect(ISiloLifecycle lifecycle)
    {
        services.GetRequiredService<DirectoryMembers>().Choose(isOnlyHosts: IsPrivate());
        if (!setup.IsAddedByApplication)
        {
            ((ILifecycleParticipant<ISiloLifecycle>)setup.GetDistributed(services)).Participate(lifecycle);
        }
    }

    public Task CheckJoinAsync(CancellationToken cancellationToken)
    {
        var patience = IsPrivate() ? PatienceIfPrivate : PatienceIfShared;
        return services.GetRequiredService<JoinCheck>().RunAsync(patience, cancellationToken);
    }

    private IGrainDirectory? FindDirectory(GrainType grainType)
    {
        var isOurs = GrainClasses.All.Select(services.GetRequiredService<GrainTypeResolver>().GetGrainType).Contains(grainType);
        if (!isOurs)
        {
            return null;
        }

        return services.GetKeyedService<IGrainDirectory>(ThrottleProviders.GrainDirectory) ?? setup.GetDistributed(services);
    }

    private bool IsPrivate() =>
        !services.GetKeyedServices<IGrainDirectory>(KeyedService.AnyKey).Contains(setup.GetDistributed(services));
}
