using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>Creates references from the types of an earlier one, because Orleans would find these by reflection for each. Safe for concurrent use.</summary>
internal sealed class TokenBucketReferences(IGrainFactory factory)
{
    private volatile GrainReference? _model;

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
