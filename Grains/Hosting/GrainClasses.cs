using System.Collections.Frozen;
using System.Reflection;
using Orleans.Serialization.Configuration;
using Throttle.Grains.Hosting;

[assembly: TypeManifestProvider(typeof(GrainClasses))]

namespace Throttle.Grains.Hosting;

/// <summary>
/// Keeps Throttle's grains off a silo that merely references this assembly. Orleans would place them there, although their services are missing.
/// </summary>
internal sealed class GrainClasses : ITypeManifestProvider
{
    /// <summary>The classes of all grains of Throttle.</summary>
    public static FrozenSet<Type> All { get; } =
        typeof(GrainClasses).Assembly.GetTypes().Where(type => type is { IsClass: true, IsAbstract: false } && type.IsDefined(typeof(GrainTypeAttribute))).ToFrozenSet();

    /// <summary>Lets a silo host the grains.</summary>
    public static void AddTo(TypeManifestOptions options) => options.InterfaceImplementations.UnionWith(All);

    public void Configure(TypeManifestOptions options)
    {
        // The generated provider adds the classes, and does so only once. Running it now makes the order of the two irrelevant.
        foreach (var other in typeof(GrainClasses).Assembly.GetCustomAttributes<TypeManifestProviderAttribute>().Where(other => other.ProviderType != typeof(GrainClasses)))
        {
            ((ITypeManifestProvider)Activator.CreateInstance(other.ProviderType)!).Configure(options);
        }

        options.InterfaceImplementations.ExceptWith(All);
    }
}
