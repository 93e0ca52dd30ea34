using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Testing.Book.Laws;

/// <summary>The in-process engine on a virtual clock. It sweeps its buckets only when the history says so.</summary>
public sealed class LocalLawHost : ILawHost, IDisposable
{
    private readonly SweepClock _clock = new();
    private readonly LocalThrottle _throttle;

    private LocalLawHost() => _throttle = new([], new LocalThrottleOptions { TimeProvider = _clock });

    public DateTimeOffset Now => _clock.GetUtcNow();

    public IBucketList Buckets => _throttle;

    /// <summary>Runs a history on a new engine.</summary>
    public static Transcript Run(History history)
    {
        // The in-process engine answers at once, so nothing blocks here.
        using var host = new LocalLawHost();
        return history.RunAsync(host).GetAwaiter().GetResult();
    }

    public (IThrottle Throttle, IRules Rules, TimeProvider Clock) ProcessOf(int caller) => (_throttle, _throttle.Rules, _clock);

    public Task EditAsync(Func<IRules, Task> edit) => edit(_throttle.Rules);

    public Task AdvanceToAsync(DateTimeOffset instant)
    {
        _clock.Time.AdvanceTo(instant);
        return Task.CompletedTask;
    }

    public Task EvictAsync(Eviction eviction)
    {
        _clock.Sweeps.Single().Invoke(null);
        return Task.CompletedTask;
    }

    public void Dispose() => _throttle.Dispose();

    /// <summary>Runs all timers but that of the sweep.</summary>
    private sealed class SweepClock : TimeProvider
    {
        public VirtualTimeProvider Time { get; } = new(History.Start);

        public List<TimerCallback> Sweeps { get; } = [];

        public override long TimestampFrequency => Time.TimestampFrequency;

        public override long GetTimestamp() => Time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => Time.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (callback.Target is not LocalBuckets)
            {
                return Time.CreateTimer(callback, state, dueTime, period);
            }

            Sweeps.Add(callback);
            return Time.CreateTimer(_ => { }, state, dueTime, period);
        }
    }
}
