using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.Core.Engine;

namespace Throttle.Server.Hosting;

/// <summary>Gives a silo the time to store or move its buckets. A stop that is cut short loses the counts of the remaining ones.</summary>
internal sealed class StopTime(ServerOptions options, IOptions<HostOptions> host, ThrottleInstruments? instruments = null)
{
    // About a quarter of the rate in the benchmark "scaling".
    private const double BucketsPerSecond = 2_000;

    /// <summary>Sets the time-out for a stop that is about to begin. The host reads it only once.</summary>
    public void Allow() => host.Value.ShutdownTimeout = options.DrainDelay
        + (options.ChosenDrainTimeout ?? options.DrainTimeout + TimeSpan.FromSeconds((instruments?.CountBuckets() ?? 0) / BucketsPerSecond));
}
