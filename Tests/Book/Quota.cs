namespace Throttle.Testing.Book;

/// <summary>Bounds the use of one key's long quota: a calendar month, or a token bucket that refills in 30 days.</summary>
/// <remarks>The bounds are equal until an event occurs whose cost is only bounded. Each answer of the engine brings them together again.</remarks>
internal sealed class Quota(bool isBucket)
{
    /// <summary>The capacity of all token buckets, and the smallest limit of a month.</summary>
    public const long Size = 1000;

    public const int RefillDays = 30;

    private double _least;
    private double _most;

    // Permits that a shorter limit granted while earlier use still counted. They may end with that use.
    private double _meanwhile;

    public long LeastUsed => (long)Math.Ceiling(Math.Max(0, _least + _meanwhile - Rounding));

    public long MostUsed => (long)Math.Ceiling(_most + Rounding);

    /// <summary>All permits that the key may ever have taken. No limit counts more than these.</summary>
    public long EverTaken { get; private set; }

    // The book reads the clock once for each step, and a bucket refills during the step.
    private double Rounding => isBucket ? 0.5 : 0;

    /// <summary>Whether permits of the first instant can still come back at the second.</summary>
    public bool IsSamePeriod(DateTimeOffset one, DateTimeOffset other) => isBucket || (one.Year, one.Month) == (other.Year, other.Month);

    public void Pass(DateTimeOffset from, DateTimeOffset to)
    {
        var refilled = isBucket ? (to - from).TotalDays * Size / RefillDays : IsSamePeriod(from, to) ? 0 : double.PositiveInfinity;
        Return(refilled, isCertain: true);
    }

    /// <summary>Notes that some time will pass again. A bucket may lack its refill meanwhile, and its level is rounded to whole permits.</summary>
    public void SetClockBack(TimeSpan time) => _most += isBucket && time > TimeSpan.Zero ? 1 + (time.TotalDays * Size / RefillDays) : 0;

    public void Take(long permits, bool isLong)
    {
        MayTake(permits);
        if (isLong)
        {
            (_least, _meanwhile) = (_least + _meanwhile + permits, 0);
        }
        else if (_least > Rounding)
        {
            _meanwhile = Math.Min(_meanwhile + permits, Math.Max(0, Math.Floor(Size - _least)));
        }
    }

    public void MayTake(long permits) => (_most, EverTaken) = (_most + permits, EverTaken + permits);

    /// <summary>Allows that use counts again which had been left behind.</summary>
    public void MayResume() => _most = EverTaken;

    public void Return(double permits, bool isCertain)
    {
        _least = Math.Max(0, _least - permits);
        _meanwhile = _least > Rounding ? _meanwhile : 0;
        _most = isCertain ? Math.Max(0, _most - permits) : _most;
    }

    /// <summary>Narrows the bounds to an answer that lay between them.</summary>
    public void Narrow(long used)
    {
        _most = Math.Min(_most, used);
        _least = Math.Max(_least, used - _meanwhile - (2 * Rounding));
    }
}
