using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Serialization.Codecs;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>Creates references from the types of an earlier one, because Orleans would find these by reflection for each. Safe for concurrent use.</summary>
internal sealed class TokenBucketReferences(IGrainFactory factory)
{
    private volatile GrainReference? _model;

    /// <summary>Each new reference needs a copier for each array in its methods. Unless these are services, Orleans creates them by reflection.</summary>
    public static void AddCopiers(IServiceCollection services)
    {
        services.TryAddSingleton<ArrayCopier<long>>();
        services.TryAddSingleton<ArrayCopier<ChargeWire>>();
        services.TryAddSingleton<ArrayCopier<InlineCallWire>>();
    }

    public ITokenBucketGrain Create(string grainKey)
    {
        if (_model is { } model)
        {
            return (ITokenBucketGrain)factory.GetGrain(GrainId.Create(model.GrainId.Type, grainKey), model.InterfaceType);
        }

        var grain = factory.GetTokenBucketGrain(grainKey);
        _model = grain as GrainReference;
        return grain;
    }
}
