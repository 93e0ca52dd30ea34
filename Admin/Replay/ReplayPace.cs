using Throttle.Core.Time;

namespace Throttle.Server.Replay;

/// <summary>Delays a replay so that it runs at a multiple of the recorded speed.</summary>
/// <param name="factor">Recorded seconds in one real second, above zero.</param>
/// <param name="clock">The real clock.</param>
/// <param name="first">The recording's first instant, in ticks.</param>
public sealed class ReplayPace(decimal factor, TimeProvider clock, long first)
{
    private readonly long _started = clock.GetTimestamp();

    /// <summary>Completes when a recorded instant is due; at once when it has passed.</summary>
    public async ValueTask WaitAsync(long at, CancellationToken cancellationToken)
    {
        // A fraction of a tick is not visible.
        var due = TimeSpan.FromTicks((long)decimal.Min((at - first) / factor, long.MaxValue));
        for (var left = Left(due); left > TimeSpan.Zero; left = Left(due))
        {
            await Task.Delay(TimerDelay.OfTask(left.Ticks), clock, cancellationToken).ConfigureAwait(false);
        }
    }

    private TimeSpan Left(TimeSpan due) => due - clock.GetElapsedTime(_started);
}
