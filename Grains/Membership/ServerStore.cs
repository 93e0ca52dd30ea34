using Orleans.Metadata;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Membership;

/// <summary>The store of a server, which names it in its grain manifest. An own silo names none, and neither does a release before 0.3.0.</summary>
/// <param name="Kind"><see cref="Redis"/> or <see cref="Postgres"/>.</param>
internal sealed record ServerStore(string Kind) : IGrainPropertiesProvider
{
    /// <summary>The property of the rule grain that holds <see cref="Kind"/>.</summary>
    public const string Property = "throttle-store";

    public const string Redis = "Redis";
    public const string Postgres = "PostgreSQL";

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(RuleGrain))
        {
            properties[Property] = Kind;
        }
    }
}
