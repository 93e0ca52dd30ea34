using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Tells whether a caller would go so long after its instant that it would bunch with the callers of later instants.</summary>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class Lateness(MonotonicClock clock)
{
    // Asking again can cost a caller a period of its rule, which must be in proportion to the harm.
    private const int PartsOfPeriod = 10;

    // Nobody is punctual behind a slow network or store. Callers that are all equally late do not bunch.
    private const long UsualAfterTicks = 5 * Ticks.PerSecond;
    private const int MostStreaks = 10_000;

    private static readonly TimeSpan LeastTolerance = TimeSpan.FromMilliseconds(100);
    private static readonly (int, string) AllBuckets = (-1, "");

    private readonly Dictionary<(int, string), Streak> _streaks = [];

    /// <summary>The time within which no caller is late. A test's clock jumps past many instants at once, which is no stall.</summary>
    public long LeastTicks { get; } = clock.Time switch
    {
        IRealTime => LeastTolerance.Ticks,
        var time when time == TimeProvider.System => Timeouts.OfStep(LeastTolerance).Ticks,
        _ => Ticks.Never,
    };

    /// <summary>Callers far below their limit do not ask again, which would multiply the calls to an overloaded cluster.</summary>
    public static bool IsNearLimit(in LimiterDecision granted, long remaining) =>
        Math.Min(granted.Remaining, remaining) < Math.Max(granted.Grant.Permits, granted.Limit / 2);

    /// <summary>Returns how long after its instant a caller may still go under a limit.</summary>
    public long ToleranceOf(LimiterSpec limit) => Math.Max(LeastTicks, Ticks.Saturate(limit.Quota.WindowTicks / PartsOfPeriod));

    /// <summary>Returns the calls of a request whose permits were for an instant that is long past.</summary>
    public List<int> FindOverdue(BucketRequests request, long dueAt)
    {
        var lateTicks = clock.Now - dueAt;
        var timed = request.Where(place => request.Calls[place].IsTimed && request.PermitsOf(place) > 0);
        return timed.FindAll(place => lateTicks > ToleranceOf(request.Calls[place].Rule.Limit));
    }

    /// <summary>Notes how long after its instant a caller would go, and returns whether that is too late.</summary>
    public bool IsTooLate(in BucketCall call, long lateTicks)
    {
        lock (_streaks)
        {
            var usual = Math.Max(NoteUsual(AllBuckets, lateTicks), NoteUsual(call.Bucket, lateTicks));
            return lateTicks - usual > ToleranceOf(call.Rule.Limit);
        }
    }

    /// <returns>The least lateness, if all callers have been late for some time; otherwise 0.</returns>
    private long NoteUsual((int, string) bucket, long lateTicks)
    {
        if (lateTicks <= LeastTicks)
        {
            _streaks.Remove(bucket);
            return 0;
        }

        var now = clock.Now;
        if (!_streaks.TryGetValue(bucket, out var streak))
        {
            MakeRoom();
            streak = new(now, lateTicks);
        }

        streak = streak with { LeastTicks = Math.Min(streak.LeastTicks, lateTicks) };
        _streaks[bucket] = streak;
        return now - streak.Since >= UsualAfterTicks ? streak.LeastTicks : 0;
    }

    private void MakeRoom()
    {
        if (_streaks.Count < MostStreaks)
        {
            return;
        }

        var hasAll = _streaks.TryGetValue(AllBuckets, out var all);
        _streaks.Clear();
        if (hasAll)
        {
            _streaks.Add(AllBuckets, all);
        }
    }

    /// <summary>The time since the last punctual caller.</summary>
    private readonly record struct Streak(long Since, long LeastTicks);
}
