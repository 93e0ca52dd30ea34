using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Creates references to grains, which are Orleans' own, and passes their calls to the simulation.</summary>
internal sealed class GrainReferences(Node node) : IGrainFactory, IGrainReferenceRuntime
{
    private readonly Dictionary<(Type, GrainType), Func<IdSpan, GrainReference>> _kinds = [];
    private readonly Dictionary<(GrainInterfaceType, GrainType), Func<IdSpan, GrainReference>> _byInterfaceType = [];

    public T GetGrain<T>(string primaryKey, string? grainClassNamePrefix = null)
        where T : IGrainWithStringKey => Create<T>(GrainId.Create(Wire.GrainTypeOf(typeof(T)), primaryKey));

    public T GetGrain<T>(long primaryKey, string? grainClassNamePrefix = null)
        where T : IGrainWithIntegerKey => Create<T>(new(Wire.GrainTypeOf(typeof(T)), GrainIdKeyExtensions.CreateIntegerKey(primaryKey)));

    public T GetGrain<T>(GrainId grainId)
        where T : IAddressable => Create<T>(grainId);

    /// <summary>Creates another reference of a kind that was created before.</summary>
    public IAddressable GetGrain(GrainId grainId, GrainInterfaceType interfaceType) => _byInterfaceType[(interfaceType, grainId.Type)](grainId.Key);

    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var response = await node.Calls.CallAsync(reference.GrainId, request).ConfigureAwait(false);
        return response.GetResult<T>();
    }

    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var response = await node.Calls.CallAsync(reference.GrainId, request).ConfigureAwait(false);
        _ = response.GetResult<object>();
    }

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) => throw Unused();

    public object Cast(IAddressable grain, Type interfaceType) => Wire.ReferencesOf(interfaceType, grain.GetGrainId().Type, this)(grain.GetGrainId().Key);

    public T GetGrain<T>(Guid primaryKey, string? grainClassNamePrefix = null)
        where T : IGrainWithGuidKey => throw Unused();

    public T GetGrain<T>(Guid primaryKey, string keyExtension, string? grainClassNamePrefix = null)
        where T : IGrainWithGuidCompoundKey => throw Unused();

    public T GetGrain<T>(long primaryKey, string keyExtension, string? grainClassNamePrefix = null)
        where T : IGrainWithIntegerCompoundKey => throw Unused();

    public T CreateObjectReference<T>(IGrainObserver obj)
        where T : IGrainObserver => throw Unused();

    public void DeleteObjectReference<T>(IGrainObserver obj)
        where T : IGrainObserver => throw Unused();

    public IAddressable GetGrain(Type interfaceType, IdSpan grainKey) => throw Unused();

    public IAddressable GetGrain(Type interfaceType, IdSpan grainKey, string grainClassNamePrefix) => throw Unused();

    public IGrain GetGrain(Type grainInterfaceType, Guid grainPrimaryKey) => throw Unused();

    public IGrain GetGrain(Type grainInterfaceType, long grainPrimaryKey) => throw Unused();

    public IGrain GetGrain(Type grainInterfaceType, string grainPrimaryKey) => throw Unused();

    public IGrain GetGrain(Type grainInterfaceType, Guid grainPrimaryKey, string keyExtension) => throw Unused();

    public IGrain GetGrain(Type grainInterfaceType, long grainPrimaryKey, string keyExtension) => throw Unused();

    public IAddressable GetGrain(GrainId grainId) => throw Unused();

    private static NotSupportedException Unused() => new("Throttle did not use this method of Orleans. Add it to the simulation.");

    private T Create<T>(GrainId id)
    {
        if (!_kinds.TryGetValue((typeof(T), id.Type), out var create))
        {
            create = _kinds[(typeof(T), id.Type)] = Wire.ReferencesOf(typeof(T), id.Type, this);
            _byInterfaceType[(create(id.Key).InterfaceType, id.Type)] = create;
        }

        return (T)(object)create(id.Key);
    }
}
