using System.Globalization;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Serialization.TypeSystem;

namespace Throttle.Grains.Hosting;

/// <summary>Fits the idle times of Throttle's grains to the application's <see cref="GrainCollectionOptions.CollectionQuantum"/>, which they must exceed.</summary>
internal sealed class CollectionAges(IOptions<GrainCollectionOptions> collection) : IGrainPropertiesProvider
{
    public static void Fit(GrainCollectionOptions options)
    {
        foreach (var name in GrainClasses.All.Select(RuntimeTypeNameFormatter.Format))
        {
            if (options.ClassSpecificCollectionAge.TryGetValue(name, out var age) && age <= options.CollectionQuantum)
            {
                options.ClassSpecificCollectionAge[name] = 2 * options.CollectionQuantum;
            }
        }
    }

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        // A class's attribute also sets this property, and Orleans prefers it to the options.
        if (GrainClasses.All.Contains(grainClass) && collection.Value.ClassSpecificCollectionAge.TryGetValue(RuntimeTypeNameFormatter.Format(grainClass), out var age))
        {
            properties[WellKnownGrainTypeProperties.IdleDeactivationPeriod] = age.ToString("c", CultureInfo.InvariantCulture);
        }
    }
}
