using System.Reflection;
using Orleans.Metadata;
using Throttle.Client;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Membership;

/// <summary>The release of a silo, which it names in its grain manifest. The silos of a cluster may be one release apart.</summary>
/// <param name="Current">The release that the silo runs.</param>
/// <param name="Previous">The oldest release with which it can share a cluster.</param>
internal sealed record SiloRelease(Version Current, Version Previous) : IGrainPropertiesProvider
{
    /// <summary>The property of the rule grain that holds <see cref="Current"/>. Releases before 0.3.0 name none.</summary>
    public const string CurrentProperty = "throttle-release";

    /// <summary>The property of the rule grain that holds <see cref="Previous"/>.</summary>
    public const string PreviousProperty = "throttle-previous-release";

    private static readonly Version First = new(0, 1, 0);
    private static readonly Version Second = new(0, 2, 0);

    /// <summary>The release of this assembly.</summary>
    public static SiloRelease Own { get; } = new(ReadMetadata("Release"), ReadMetadata("PreviousRelease"));

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(RuleGrain))
        {
            (properties[CurrentProperty], properties[PreviousProperty]) = (Current.ToString(), Previous.ToString());
        }
    }

    /// <summary>Checks that this silo may join another one.</summary>
    /// <param name="silo">The other silo.</param>
    /// <param name="properties">The properties of its rule grain.</param>
    /// <exception cref="OrleansConfigurationException">The silos are more than one release apart.</exception>
    public void CheckBeside(SiloAddress silo, IReadOnlyDictionary<string, string> properties)
    {
        var other = Of(properties);
        var fault = $"The silo {silo} runs Throttle {other.Current}, and this one runs {Current}. The silos of a cluster may be only one release apart.";
        if (other.Current < Previous)
        {
            throw new OrleansConfigurationException(
                $"{fault} Upgrade all silos to {Previous} first, one release at a time. Or stop all silos, and then start {Current}, which opens their data.");
        }

        if (Current < other.Previous)
        {
            throw new OrleansConfigurationException($"{fault} Start this silo with {other.Current}.");
        }
    }

    private static SiloRelease Of(IReadOnlyDictionary<string, string> properties)
    {
        if (properties.TryGetValue(CurrentProperty, out var current))
        {
            return new(Version.Parse(current), Version.Parse(properties[PreviousProperty]));
        }

        // The second release names its format, and the first names nothing.
        return new(properties.ContainsKey(ClusterFormat.Property) ? Second : First, First);
    }

    private static Version ReadMetadata(string key) =>
        Version.Parse(typeof(SiloRelease).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(entry => entry.Key == key).Value!);
}
