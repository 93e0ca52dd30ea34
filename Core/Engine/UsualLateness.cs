using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Learns how late all callers are, as behind a slow network or store. Callers that are equally late do not bunch.</summary>
/// <remarks>Safe for concurrent use.</remarks>
/// <param name="clock">The clock.</param>
/// <param name="punctualTicks">The lateness up to which a caller is punctual.</param>
internal sealed class UsualLateness(MonotonicClock clock, long punctualTicks)
{
    private const long UsualAfterTicks = 5 * Ticks.PerSecond;
    private const int MostStreaks = 10_000;

    private static readonly (int, string) AllBuckets = (-1, "");

    private readonly Dictionary<(int, string), Streak> _streaks = [];

    /// <summary>Notes how long after its instant a caller would go.</summary>
    /// <returns>The least lateness, if all callers or all of this bucket have been late for some time; otherwise 0.</returns>
    public long Note(in BucketCall call, long lateTicks)
    {
        lock (_streaks)
        {
            return Math.Max(Note(AllBuckets, lateTicks), Note(call.Bucket, lateTicks));
        }
    }

    /// <summary>Notes a caller that goes in time.</summary>
    public void NotePunctual(BucketCall[] calls)
    {
        // Mostly nobody is late, and callers need no lock.
        if (_streaks.Count == 0)
        {
            return;
        }

        foreach (var call in calls)
        {
            Note(call, lateTicks: 0);
        }
    }

    /// <summary>Whether all callers of a bucket have been late since an instant.</summary>
    public bool WasLateAt(in BucketCall call, long instant)
    {
        lock (_streaks)
        {
            return _streaks.TryGetValue(call.Bucket, out var streak) && streak.Since <= instant;
        }
    }

    private long Note((int, string) bucket, long lateTicks)
    {
        if (lateTicks <= punctualTicks)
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
