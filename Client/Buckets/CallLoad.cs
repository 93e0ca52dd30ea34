namespace Throttle.Client.Buckets;

/// <summary>
/// Finds out when the buckets of one rule have more calls than they can answer in time, and refuses further calls until they have caught up. A
/// refused call costs the cluster nothing. So the others are answered in time, instead of all calls too late. Safe for concurrent use.
/// </summary>
/// <remarks>
/// Only answers show an overload. Calls without an answer do not, because a lost silo would otherwise also affect the buckets of the others. A burst
/// that is answered in time loses nothing, however large it is. Late answers at first only keep the backlog from growing, because a pause of the
/// garbage collector makes answers late, too. The backlog is cut once answers take twice as long for a while.
/// </remarks>
/// <param name="time">Measures the answers.</param>
/// <param name="longest">The longest time in which the buckets answer unless they have too many calls.</param>
internal sealed class CallLoad(TimeProvider time, TimeSpan longest)
{
    // While fewer calls are under way, a slow answer has another reason.
    private const int MostAlways = 100;

    // The first answers of a silo are late because its code is not compiled yet, and no backlog is known then.
    private const int MostUntilCut = 1000;

    private readonly Lock _gate = new();
    private int _underWay;
    private bool _isLate;
    private long? _veryLateSince;
    private long _endedAt;

    // The largest backlog in each of the last two periods in which answers were in time.
    private (long Since, int Present, int Before) _peak;

    /// <summary>Begins a call to one or more buckets, unless there are too many.</summary>
    /// <param name="startedAt">The timestamp for <see cref="End"/>.</param>
    /// <param name="buckets">The number of buckets.</param>
    public bool TryBegin(out long startedAt, int buckets = 1)
    {
        startedAt = time.GetTimestamp();
        lock (_gate)
        {
            if (_isLate && _underWay == 0 && time.GetElapsedTime(_endedAt, startedAt) > 4 * longest)
            {
                // The overload ended with the traffic, so no timely answer has shown its end.
                (_isLate, _veryLateSince) = (false, null);
            }

            var isCut = _veryLateSince is { } since && time.GetElapsedTime(since, startedAt) > 2 * longest;
            if (_isLate && _underWay >= (isCut ? MostAlways : Math.Max(MostUntilCut, Math.Max(_peak.Present, _peak.Before) + MostAlways)))
            {
                return false;
            }

            _underWay += buckets;
            if (!_isLate)
            {
                _peak = time.GetElapsedTime(_peak.Since, startedAt) > longest ? (startedAt, 0, _peak.Present) : _peak;
                _peak.Present = Math.Max(_peak.Present, _underWay);
            }

            return true;
        }
    }

    /// <summary>Ends a call.</summary>
    /// <param name="startedAt">The timestamp from <see cref="TryBegin"/>.</param>
    /// <param name="isAnswered">Whether the buckets have answered.</param>
    /// <param name="buckets">The number of buckets.</param>
    public void End(long startedAt, bool isAnswered, int buckets = 1)
    {
        var now = time.GetTimestamp();
        var took = time.GetElapsedTime(startedAt, now);
        lock (_gate)
        {
            (_underWay, _endedAt) = (_underWay - buckets, now);
            if (isAnswered)
            {
                (_isLate, _veryLateSince) = (took > longest, took > 2 * longest ? _veryLateSince ?? now : null);
            }
        }
    }
}
