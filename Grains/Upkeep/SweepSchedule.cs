using Throttle.Core.Time;

namespace Throttle.Grains.Upkeep;

/// <summary>Decides when the next sweep is worth its reads: once a twentieth of the records may have ended, and every two hours.</summary>
internal sealed class SweepSchedule
{
    private const int Share = 20;
    private const int MostMinutes = 120;

    // The records that the last sweep has kept, by the minute after its start in which they end.
    private readonly long[] _ending = new long[MostMinutes];
    private long _kept;
    private long _beganAt;
    private long _writes;
    private long? _rulesVersion;
    private bool _isComplete;

    /// <param name="now">The current instant in ticks.</param>
    /// <param name="writes">An estimate of all writes of buckets in the cluster. Any of them may be of a record that ends soon.</param>
    /// <param name="rulesVersion">The version of the rules. An edit or a purge can end any record.</param>
    public bool IsDue(long now, long writes, long rulesVersion)
    {
        var minutes = (now - _beganAt) / TimeSpan.TicksPerMinute;
        if (!_isComplete || rulesVersion != _rulesVersion || minutes is < 0 or >= MostMinutes)
        {
            return true;
        }

        var mayHaveEnded = _ending.Take((int)minutes + 1).Sum() + Math.Abs(writes - _writes);
        return mayHaveEnded * Share > _kept;
    }

    /// <inheritdoc cref="IsDue" path="/param"/>
    public void Begin(long now, long writes, long rulesVersion)
    {
        Array.Clear(_ending);
        _kept = 0;
        _beganAt = now;
        _writes = writes;
        _rulesVersion = rulesVersion;
        _isComplete = false;
    }

    /// <summary>Counts a record that stays.</summary>
    /// <param name="endsAt">The instant from which a sweep could delete it; <see cref="Ticks.Never"/> if that is not known.</param>
    public void Keep(long endsAt)
    {
        _kept++;
        var minute = Math.Max(0, endsAt - _beganAt) / TimeSpan.TicksPerMinute;
        if (minute < MostMinutes)
        {
            _ending[minute]++;
        }
    }

    public void Complete() => _isComplete = true;
}
