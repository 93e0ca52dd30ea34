using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;

namespace Throttle.Silo.Data;

/// <summary>
/// The grain directory of a silo that no other can join: every grain is here. Orleans' catalog already keeps one activation of a grain in a silo,
/// so a new key needs no lookup, placement or registration, and no entry in memory.
/// </summary>
internal sealed class LoneDirectory(ILocalSiloDetails self) : IGrainDirectory, IGrainDirectoryCache, IGrainDirectoryResolver
{
    public IEnumerable<(GrainAddress ActivationAddress, int Version)> KeyValues => [];

    /// <summary>Uses this directory before any other.</summary>
    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<IGrainDirectoryCache, LoneDirectory>().Insert(0, ServiceDescriptor.Singleton<IGrainDirectoryResolver, LoneDirectory>());

    public bool TryResolveGrainDirectory(GrainType grainType, GrainProperties? properties, [NotNullWhen(true)] out IGrainDirectory? grainDirectory)
    {
        grainDirectory = this;
        return true;
    }

    public bool LookUp(GrainId key, [NotNullWhen(true)] out GrainAddress? result, out int version)
    {
        (result, version) = (Here(key), 0);
        return true;
    }

    public Task<GrainAddress?> Lookup(GrainId grainId) => Task.FromResult<GrainAddress?>(Here(grainId));

    public Task<GrainAddress?> Register(GrainAddress address) => Task.FromResult<GrainAddress?>(address);

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;

    public void AddOrUpdate(GrainAddress value, int version)
    {
    }

    public bool Remove(GrainId key) => false;

    public bool Remove(GrainAddress key) => false;

    public void Clear()
    {
    }

    private GrainAddress Here(GrainId grain) => new() { GrainId = grain, SiloAddress = self.SiloAddress };
}
