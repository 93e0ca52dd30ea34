using Microsoft.Extensions.Logging;
using Throttle.Client;

namespace Throttle.Grains.Stores;

/// <summary>Drives the <see cref="StoreCircuit"/>, and logs outages.</summary>
internal sealed partial class StoreWatch(StoreCircuit circuit, BucketWriteBack buckets, SiloContext context, ILogger<StoreWatch> log)
    : IDisposable
{
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private const int TicksBetweenWarnings = 120;
    private readonly BackgroundLoops _loops = new(context.RealTime, log);
    private long _ticks;
    private long _warnAtTick;
    private bool _hasWarned;
    private bool _hasFailed;

    public void Start() => _loops.Repeat("The probe of the store", () => TickInterval, Probe);

    public Task StopAsync() => _loops.CancelAsync();

    public void Dispose() => _loops.Dispose();

    private void Probe()
    {
        _ticks++;
        circuit.Tick();
        var problem = circuit.Problem;
        if (problem is null && _hasFailed)
        {
            // The store may have restarted, or failed over.
            buckets.Request();
        }

        _hasFailed = problem is not null;
        if (problem is not null && _ticks >= _warnAtTick)
        {
            _warnAtTick = _ticks + TicksBetweenWarnings;
            _hasWarned = true;
            LogProblem(log, problem);
        }
        else if (problem is null && _hasWarned)
        {
            _hasWarned = false;
            LogBack(log);
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Problem} Meanwhile on-error answers for persisted buckets")]
    private static partial void LogProblem(ILogger log, string problem);

    [LoggerMessage(2, LogLevel.Warning, "The store works again")]
    private static partial void LogBack(ILogger log);
}
