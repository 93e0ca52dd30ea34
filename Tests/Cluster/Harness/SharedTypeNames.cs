using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.TypeSystem;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// Gives hosts with the same types one <see cref="TypeConverter"/>. Its constructor formats and parses the name of every serializable
/// type, which is half of a silo's start.
/// </summary>
internal static class SharedTypeNames
{
    private static readonly ConcurrentDictionary<string, TypeConverter> Converters = new(StringComparer.Ordinal);

    public static void AddTo(IServiceCollection services) => services.AddSingleton(Find);

    private static TypeConverter Find(IServiceProvider services) =>
        Converters.GetOrAdd(DescribeTypes(services), _ => ActivatorUtilities.CreateInstance<TypeConverter>(services));

    private static string DescribeTypes(IServiceProvider services)
    {
        var manifest = services.GetRequiredService<IOptions<TypeManifestOptions>>().Value;
        Type[] types =
        [
            .. manifest.Serializers,
            .. manifest.FieldCodecs,
            .. manifest.Activators,
            .. manifest.Copiers,
            .. manifest.Converters,
            .. manifest.InterfaceProxies,
            .. manifest.WellKnownTypeAliases.Values,
            .. services.GetServices<ITypeConverter>().Select(converter => converter.GetType()),
            .. services.GetServices<ITypeNameFilter>().Select(filter => filter.GetType()),
            .. services.GetServices<ITypeFilter>().Select(filter => filter.GetType()),
        ];
        var handles = types.Select(type => $"{type.TypeHandle.Value}");
        string[] parts = [$"{manifest.AllowAllTypes}", .. manifest.AllowedAssemblies, .. manifest.AllowedTypes, .. handles];
        return string.Join(' ', parts);
    }
}
