using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Serializers;
using Throttle.Grains;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Orleans' own serializer and generated references, which all processes share.</summary>
internal static class Wire
{
    private static readonly ServiceProvider Services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private static readonly CodecProvider Codecs = Services.GetRequiredService<CodecProvider>();
    private static readonly CopyContextPool Copies = Services.GetRequiredService<CopyContextPool>();
    private static readonly Type[] References =
        [.. Services.GetRequiredService<IOptions<TypeManifestOptions>>().Value.InterfaceProxies.Where(type => typeof(GrainReference).IsAssignableFrom(type))];

    /// <summary>The classes of the grains, by their type.</summary>
    public static IReadOnlyDictionary<GrainType, Type> GrainClasses { get; } = typeof(BucketGrainOptions).Assembly.GetTypes()
        .Where(type => type.GetCustomAttribute<GrainTypeAttribute>() is not null)
        .ToDictionary(type => ((IGrainTypeProviderAttribute)type.GetCustomAttribute<GrainTypeAttribute>()!).GetGrainType(Services, type));

    public static Serializer Serializer { get; } = Services.GetRequiredService<Serializer>();

    public static byte[] Write<T>(T value) => Serializer.SerializeToArray(value);

    public static T Read<T>(byte[] bytes) => Serializer.Deserialize<T>(bytes)!;

    /// <summary>Returns the type of the grains that implement an interface.</summary>
    public static GrainType GrainTypeOf(Type contract) => GrainClasses.First(pair => contract.IsAssignableFrom(pair.Value)).Key;

    /// <summary>Returns a function that creates references of one kind for a process.</summary>
    public static Func<IdSpan, GrainReference> ReferencesOf(Type contract, GrainType type, IGrainReferenceRuntime runtime)
    {
        var shared = new GrainReferenceShared(
            type, GrainInterfaceType.Create(contract.Name), 0, runtime, InvokeMethodOptions.None, Codecs, Copies, Services);
        var proxy = References.First(proxy => proxy.Name.EndsWith($"_{contract.Name}", StringComparison.Ordinal));
        var create = proxy.GetConstructor(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic, [typeof(GrainReferenceShared), typeof(IdSpan)])!;
        return key => (GrainReference)create.Invoke([shared, key]);
    }
}
