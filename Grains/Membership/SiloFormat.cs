using System.Globalization;
using Orleans.Metadata;
using Throttle.Client;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Membership;

/// <summary>Names the newest format that this silo reads in its grain manifest; see <see cref="ClusterFormat"/>.</summary>
internal sealed class SiloFormat(int format) : IGrainPropertiesProvider
{
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(RuleGrain))
        {
            properties[ClusterFormat.Property] = format.ToString(CultureInfo.InvariantCulture);
        }
    }
}
