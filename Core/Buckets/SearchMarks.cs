using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>The points at which recent searches among the bookings have ended. The next search continues from one of them.</summary>
/// <remarks>Without them, each caller of a large batch would play all bookings before it.</remarks>
internal sealed class SearchMarks<TState>
    where TState : struct
{
    private const int MostMarks = 4;

    // The latest comes last.
    private readonly List<Mark> _marks = [];
    private readonly ILimiter<TState> _limiter;

    // The state that the bucket has if nothing but its bookings has changed it.
    private TState _expected;

    public SearchMarks(in TState state, ILimiter<TState> limiter)
    {
        _limiter = limiter;
        _expected = limiter.Clone(state);
    }

    /// <summary>Whether the marks still lie in the future of a state.</summary>
    public bool Follow(in TState state, ILimiter<TState> limiter, long now) =>
        ReferenceEquals(limiter, _limiter)
        && limiter.IsAtLeastAsStrict(_expected, state, now)
        && limiter.IsAtLeastAsStrict(state, _expected, now);

    /// <summary>Returns the furthest mark before which a call has no instant; null if there is none.</summary>
    public Mark? Find(long permits, long from) =>
        _marks.Where(mark => mark.At <= from || mark.Covers(permits, from)).MaxBy(mark => mark.At);

    public void Add(Mark mark)
    {
        _marks.RemoveAll(other => mark.Covers(other.Permits, other.FullFrom) && other.At <= mark.At);
        if (_marks.Count == MostMarks)
        {
            _marks.RemoveAt(0);
        }

        _marks.Add(mark);
    }

    /// <summary>Forgets the marks that have passed the instant of a new booking without it.</summary>
    public void NoteAdded(in Booking<TState> booking)
    {
        var at = booking.At;
        _marks.RemoveAll(mark => mark.At > at);
    }

    /// <summary>Forgets the marks that were set while a returned booking existed.</summary>
    public void NoteReturned(in Booking<TState> booking)
    {
        var version = booking.Version;
        _marks.RemoveAll(mark => mark.Version >= version);
    }

    /// <summary>Follows the bucket, which has charged and removed its first booking.</summary>
    public void NoteCharged(in Booking<TState> booking)
    {
        booking.Charge(ref _expected, _limiter, booking.At);
        _marks.RemoveAll(mark => mark.Passed == 0);
        _marks.ForEach(mark => mark.Passed--);
    }

    /// <summary>The end of one search.</summary>
    /// <param name="State">The state after the passed bookings. Nobody changes it.</param>
    /// <param name="At">The instant that the search has found.</param>
    /// <param name="FullFrom">From this instant until <paramref name="At"/>, no call of at least <paramref name="Permits"/> fits.</param>
    /// <param name="Permits">The permits that were searched for.</param>
    /// <param name="Version">The <see cref="Bookings{TState}.Version"/> at that time.</param>
    internal sealed record Mark(TState State, long At, long FullFrom, long Permits, long Version)
    {
        /// <summary>The number of bookings that the state counts.</summary>
        public required int Passed { get; set; }

        /// <summary>Whether this search has shown that a call from an instant on does not fit before <see cref="At"/>.</summary>
        public bool Covers(long permits, long from) => permits >= Permits && from >= FullFrom && from <= At;
    }
}
