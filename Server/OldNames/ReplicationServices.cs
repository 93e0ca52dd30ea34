using System.ComponentModel;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Regions;

namespace Throttle.Api.Replication;

/// <summary>The form of <see cref="RegionServices"/> before version 0.1.0.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReplicationServices
{
    /// <summary>Calls <see cref="RegionServices.AddRegions"/>. The metrics belong to the host, so <paramref name="scope"/> is not used.</summary>
    [Obsolete("Use AddRegions."), EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddReplication(this IServiceCollection services, ReplicationOptions options, Func<IServiceProvider, object> scope)
    {
        ArgumentNullException.ThrowIfNull(options);
        return services.AddRegions(options.Options);
    }
}
