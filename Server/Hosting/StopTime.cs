using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.Core.Engine;

namespace Throttle.Server.Hosting;

/// <summary>Gives a silo the time to store or move its buckets. A stop that is cut short loses the counts of the remaining ones.</summary>
internal sealed class StopTime(ServerOptions options, IOptions<HostOptions> host, ThrottleInstruments? instruments = null)
{
    public const string Overrun = "The stop took longer than --drain-timeout allows, so it counts as a crash.";

    // The time to close files and connections after the time-out.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private TimeSpan Longest => options.DrainDelay
        + (options.ChosenDrainTimeout ?? options.DrainTimeout + HandoverTime.Of(instruments?.CountBuckets() ?? 0));

    /// <summary>Waits for a stop that has begun. Orleans ignores the time-out for up to two minutes while its membership table is silent.</summary>
    /// <returns>False if the stop has overrun its time.</returns>
    public async Task<bool> EndsInTimeAsync(Task stop, TimeProvider time)
    {
        await stop.WaitAsync(Longest + Grace, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return stop.IsCompleted;
    }

    /// <summary>Sets the time-out for a stop that is about to begin. The host reads it only once.</summary>
    public void Allow() => host.Value.ShutdownTimeout = Longest;
}
