namespace Throttle.Grains.Lifecycle;

/// <summary>Measures the part of one processor that this process gets when it is busy.</summary>
/// <remarks><see cref="Environment.ProcessorCount"/> rounds a container's CPU limit up, and knows nothing of a crowded machine.</remarks>
/// <param name="readUsedTime">Returns the processor time that the process has used so far.</param>
internal sealed class ProcessorSpeed(Func<TimeSpan> readUsedTime)
{
    public const double Full = 1;

    // Linux enforces a CPU limit in periods of 100 ms.
    public static readonly TimeSpan Duration = TimeSpan.FromMilliseconds(500);

    private const double Lowest = 0.01;

    /// <summary>Keeps a thread of its own busy for <see cref="Duration"/>.</summary>
    /// <returns>Above 0, and at most <see cref="Full"/>.</returns>
    public Task<double> MeasureAsync() =>
        Task.Factory.StartNew(Measure, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private double Measure()
    {
        var time = TimeProvider.System;
        var began = time.GetTimestamp();
        var usedBefore = readUsedTime();
        while (time.GetElapsedTime(began) < Duration)
        {
            Thread.SpinWait(1_000);
        }

        var used = readUsedTime() - usedBefore;
        return Math.Clamp(used / time.GetElapsedTime(began), Lowest, Full);
    }
}
