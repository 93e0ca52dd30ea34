namespace Throttle.Remote.Asking;

/// <summary>Tells a frozen server from a slow bucket or a waiting request: only a frozen server leaves a ping unanswered, too.</summary>
/// <remarks>It counts the ticks of a timer in place of time, so that a pause of this process is not blamed on the server.</remarks>
internal sealed class SilenceWatch : IDisposable
{
    private const int TicksUntilPing = 2;
    private const int TicksPerTimeout = 4;
    private const int NothingExpected = -1;

    private static readonly TimeSpan ShortestTick = TimeSpan.FromMilliseconds(50);

    private readonly ITimer _timer;
    private int _quietTicks = NothingExpected;

    /// <param name="settings">The time-outs.</param>
    /// <param name="ping">Called after half a time-out of silence.</param>
    /// <param name="onSilent">Called after a whole one.</param>
    /// <param name="onLost">Called after <see cref="AskSettings.Patience"/>.</param>
    public SilenceWatch(AskSettings settings, Action ping, Action onSilent, Action onLost)
    {
        var tick = TimeSpan.FromTicks(Math.Max(ShortestTick.Ticks, settings.Timeout.Ticks / TicksPerTimeout));
        _timer = settings.Time.CreateTimer(_ => ActionAfter(CountTick())?.Invoke(), null, tick, tick);

        Action? ActionAfter(int quietTicks) => quietTicks switch
        {
            TicksUntilPing => ping,
            TicksPerTimeout => onSilent,
            _ => quietTicks * tick > settings.Patience ? onLost : null,
        };
    }

    /// <summary>Notes that something was sent.</summary>
    public void Expect() => Interlocked.CompareExchange(ref _quietTicks, 0, NothingExpected);

    /// <summary>Notes that the server has answered.</summary>
    public void Reset() => Volatile.Write(ref _quietTicks, NothingExpected);

    public void Dispose() => _timer.Dispose();

    private int CountTick()
    {
        var before = Volatile.Read(ref _quietTicks);
        return before != NothingExpected && Interlocked.CompareExchange(ref _quietTicks, before + 1, before) == before ? before + 1 : 0;
    }
}
