using Throttle.Grains.Outages;
using Throttle.Grains.Snapshots;
using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <inheritdoc cref="IStopResult"/>
internal sealed class SiloStopResult(SiloStop stop, FaultWatch watch) : IStopResult
{
    public string? Fault => stop switch
    {
        { IsClean: true } when watch.Fault is { } fault => $"{fault.Sentence} It has handed its buckets over, and left its cluster.",
        { IsClean: true } => null,
        { Fault: { } reason } => $"The stop has not kept all buckets in memory, so it counts as a crash: {reason}.",
        _ => StopTime.Overrun,
    };
}
