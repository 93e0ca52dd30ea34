using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Grains;

namespace Orleans.Hosting;

/// <summary>The silo-wide options of Throttle's own server.</summary>
public static class ThrottleServerDefaults
{
    /// <summary>
    /// Changes the silo for all of its grains: the distributed directory becomes the default, its range lease is turned off, and each grain takes at
    /// most <see cref="BucketGrainOptions.MaxQueuedCalls"/> calls. Call it beside <c>AddThrottleGrains</c> to join Throttle servers.
    /// All silos of a cluster call it, or none.
    /// </summary>
    /// <param name="silo">The silo.</param>
    public static ISiloBuilder UseThrottleServerDefaults(this ISiloBuilder silo)
    {
        ArgumentNullException.ThrowIfNull(silo);

        // Orleans refuses a call when more calls than its limit already exist, and it reads 0 as "no limit".
        silo.Services.AddOptions<SiloMessagingOptions>().Configure<IOptions<BucketGrainOptions>>(
            (messaging, buckets) => messaging.MaxEnqueuedRequestsHardLimit = buckets.Value.MaxQueuedCalls - 1);

        // The directory gives up the entries of a lost silo at once. Otherwise its buckets would stay unreachable for some time after it was found.
        return silo.Configure<GrainDirectoryOptions>(directory => directory.RangeLeaseDuration = TimeSpan.Zero).AddDistributedGrainDirectory();
    }
}
