using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>One machine's view of a common virtual time: off by so much. It counts the timers that wait.</summary>
public sealed class TestClock(VirtualTimeProvider time, TimeSpan offset = default) : TimeProvider
{
    private readonly ConcurrentDictionary<CountedTimer, long> _dueAt = new();
    private readonly ConcurrentDictionary<CountedTimer, long> _ticking = new();
    private readonly TimerOwners _owners = TimerOwners.Shared;
    private long _offsetTicks = offset.Ticks;
    private int _turns;

    /// <summary>Is raised when a timer was set or disposed.</summary>
    public ChangeSignal Changed { get; init; } = new();

    /// <summary>
    /// Whether the timer of a bucket has fired, and Orleans has not set it again. It does that only after the tick, with the
    /// delay that the bucket has computed during the tick. A move of the clock in between would make the next tick late.
    /// </summary>
    public bool IsTicking => _ticking.Any(tick => !tick.Key.IsDisposed);

    /// <summary>How many of the timers that wait are for callers that were told their turn.</summary>
    public int Turns => Volatile.Read(ref _turns);

    /// <summary>How many callers wait on a timer of this clock. Unlike <see cref="Turns"/>, it leaves out those just served.</summary>
    public int Sleepers => _dueAt.Keys.Count(timer => timer.HoldsCaller);

    /// <summary>The instants of all timers that wait, in ticks.</summary>
    public IEnumerable<long> DueTimes => _dueAt.Values;

    /// <summary>Whether a timer made by this clock waits for an instant of the common time, in ticks.</summary>
    public bool IsArmedFor(long instant) =>
        _dueAt.Any(timer => timer.Value == instant && timer.Key is { IsChanging: false, IsOfOrleans: false });

    /// <summary>The instants for which buckets have set their timers, and at which delays end, in ticks.</summary>
    public IEnumerable<long> WakeTimes => _dueAt.Where(timer => timer.Key.WakesWork).Select(timer => timer.Value);

    /// <summary>Counts the timers that wait, and that were created on a scheduler, such as that of a grain.</summary>
    public int CountArmed(TaskScheduler creator) => _dueAt.Keys.Count(timer => timer.Creator == creator);

    public override long TimestampFrequency => time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => time.LocalTimeZone;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + TimeSpan.FromTicks(Volatile.Read(ref _offsetTicks));

    /// <summary>Changes what the machine's wall clock shows, as an administrator or a time server does. Timers and timestamps do not notice.</summary>
    public void Step(TimeSpan by) => Interlocked.Add(ref _offsetTicks, by.Ticks);

    public override long GetTimestamp() => time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new CountedTimer(this, callback, state);
        timer.Start(dueTime, period);
        return timer;
    }

    private sealed class CountedTimer(TestClock clock, TimerCallback callback, object? state) : ITimer
    {
        private ITimer? _inner;
        private int _isArmed;
        private long _ticks;
        private bool _isPeriodic;
        private volatile bool _isDisposed;
        private volatile bool _isChanging;

        /// <summary>Whether the delay has not begun yet. An advance of the clock would not count toward it.</summary>
        public bool IsChanging => _isChanging;

        public bool IsDisposed => _isDisposed;

        /// <summary>Orleans has a timer for each second, which is often due together with that of a bucket.</summary>
        public bool IsOfOrleans => state is IGrainTimer && Owner?.GrainId.IsSystemTarget() != false;

        /// <summary>False for time-outs. A delivery that waits for another rule uses <c>Task.Delay</c>.</summary>
        public bool WakesWork => !_isDisposed && !_isChanging && (state is Task || Owner?.GrainInstance is IBucketGrain);

        public bool HoldsCaller => !_isChanging && state is TimedWaiter waiter && Volatile.Read(ref StateOf(waiter)) == 0;

        public TaskScheduler Creator { get; } = TaskScheduler.Current;

        private IGrainContext? Owner => state is IGrainTimer timer ? clock._owners.Find(timer) : null;

        public void Start(TimeSpan dueTime, TimeSpan period)
        {
            _inner = clock.Inner.CreateTimer(_ => Fire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Change(dueTime, period);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            // The timer can fire again before this method returns, and that tick must stay noted.
            var endedTick = Volatile.Read(ref _ticks);
            _isChanging = true;
            _isPeriodic = period > TimeSpan.Zero;
            Count(dueTime >= TimeSpan.Zero);
            var dueAt = clock.GetTimestamp() + dueTime.Ticks;
            if (dueTime >= TimeSpan.Zero)
            {
                clock._dueAt[this] = dueAt;
            }

            var isChanged = _inner!.Change(dueTime, period);

            // If the clock has moved meanwhile, the delay may have begun only now.
            clock._dueAt.TryUpdate(this, clock.GetTimestamp() + dueTime.Ticks, dueAt);
            _isChanging = false;
            clock._ticking.TryRemove(new(this, endedTick));
            clock.Changed.Raise();
            return isChanged;
        }

        public void Dispose()
        {
            Count(isArmed: false);
            _inner!.Dispose();
            _isDisposed = true;
            clock._ticking.TryRemove(this, out _);
            clock.Changed.Raise();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_state")]
        private static extern ref int StateOf(GrantWaiter waiter);

        private void Fire()
        {
            if (!_isPeriodic)
            {
                Count(isArmed: false);
            }

            if (Owner?.GrainInstance is IBucketGrain)
            {
                clock._ticking[this] = Interlocked.Increment(ref _ticks);
            }

            callback(state);
        }

        private void Count(bool isArmed)
        {
            if (!isArmed)
            {
                clock._dueAt.TryRemove(this, out _);
            }

            if (Interlocked.Exchange(ref _isArmed, isArmed ? 1 : 0) != (isArmed ? 1 : 0))
            {
                Interlocked.Add(ref clock._turns, state is not TimedWaiter ? 0 : isArmed ? 1 : -1);
            }
        }
    }

    private VirtualTimeProvider Inner => time;
}
