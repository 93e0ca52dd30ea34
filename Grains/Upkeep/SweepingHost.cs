using Orleans.Metadata;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Upkeep;

/// <summary>Says in a silo's grain manifest that the silo can sweep the store.</summary>
internal sealed class SweepingHost : IGrainPropertiesProvider
{
    private const string Property = "throttle-sweeps";

    /// <summary>Whether a host with these properties can sweep.</summary>
    public static bool Is(IReadOnlyDictionary<string, string> properties) => properties.ContainsKey(Property);

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(RuleGrain))
        {
            properties[Property] = "true";
        }
    }
}
