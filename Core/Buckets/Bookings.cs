using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The bookings of one bucket, ordered by instant.</summary>
/// <remarks>
/// A caller under several rules needs all their permits at one instant. A reservation cannot give that: limiters reserve in order, so a
/// distant one would block everybody until then. A booking leaves the time before it to others; see <see cref="BookingSearch{TState}"/>.
/// </remarks>
internal sealed class Bookings<TState>
    where TState : struct
{
    private Ring<Booking<TState>> _items;
    private SearchMarks<TState>? _marks;

    public int Count => _items.Count;

    /// <summary>The permits of all bookings.</summary>
    public Int128 Permits { get; private set; }

    /// <summary>Grows with each booking and each return. Storage must learn of both.</summary>
    public long Version { get; private set; }

    /// <summary>The instant at which the last booked permits stop counting, in ticks.</summary>
    public long FreshAt { get; private set; }

    /// <summary>The permits that a level has got back while these callers waited. It only guides searches, and is not stored.</summary>
    public long Refunded { get; private set; }

    public long Bytes => _items.Bytes;

    public ref readonly Booking<TState> this[int index] => ref _items[index];

    /// <summary>Reads the bytes of <see cref="Save"/>.</summary>
    /// <param name="saved">The bytes; afterwards, the state of the limiter.</param>
    /// <exception cref="FormatException">The bytes have another form.</exception>
    public static Bookings<TState> Restore(ref ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(new StateReader(saved, BucketFormat.Booked).Bytes(), BucketFormat.Booked);
        var freshAt = reader.Long(0, Ticks.Never);
        var bookings = new Bookings<TState>();
        for (var left = reader.Count(itemBytes: 16); left > 0; left--)
        {
            var at = reader.Instant();
            bookings.Add(new(at, reader.Long(1, Limits.MaxPermits)), freshAt);
        }

        saved = reader.Rest;
        return bookings;
    }

    /// <summary>Saves the bookings, with a saved state of the limiter that does not count them. The result tells its own length.</summary>
    public byte[] Save(byte[] state)
    {
        var writer = new StateWriter(BucketFormat.Booked).Add(FreshAt).Add((long)Count);
        for (var i = 0; i < Count; i++)
        {
            writer.Add(_items[i].At).Add(_items[i].Permits);
        }

        byte[] content = [.. writer.ToArray(), .. state];
        return new StateWriter(BucketFormat.Booked).Add(content).ToArray();
    }

    public Bookings<TState> Copy() =>
        new() { _items = _items.Copy(), Permits = Permits, Version = Version, FreshAt = FreshAt, Refunded = Refunded };

    /// <param name="booking">The booking.</param>
    /// <param name="freshAt">The instant at which its permits stop counting.</param>
    public void Add(in Booking<TState> booking, long freshAt)
    {
        Version++;
        _items.Insert(CountUpTo(booking.At), booking with { Version = Version });
        _marks?.NoteAdded(booking);
        Permits += booking.Permits;
        FreshAt = Math.Max(FreshAt, freshAt);
    }

    public void NoteRefund(long permits) => Refunded = Math.Min(Limits.MaxPermits, Refunded + Math.Min(Limits.MaxPermits, permits));

    /// <summary>Returns the marks of earlier searches, or new ones if the state has changed since.</summary>
    public SearchMarks<TState> MarksOf(in TState state, ILimiter<TState> limiter, long now)
    {
        if (_marks?.Follow(state, limiter, now) != true)
        {
            _marks = new(state, limiter);
        }

        return _marks;
    }

    /// <summary>Gives back the permits of a booking, or a part of them.</summary>
    /// <returns>Whether they were booked.</returns>
    public bool Return(in Booking<TState> booked)
    {
        var place = PlaceOf(booked);
        if (place < 0)
        {
            return false;
        }

        Version++;
        Permits -= booked.Permits;
        _marks?.NoteReturned(_items[place]);
        _items[place] = _items[place] with { Permits = _items[place].Permits - booked.Permits };
        if (_items[place].Permits == 0)
        {
            _items.RemoveAt(place);
        }

        return true;
    }

    public bool Contains(in Booking<TState> booked) => PlaceOf(booked) >= 0;

    /// <summary>Charges the bookings whose instants have come, each as of its instant.</summary>
    public void ChargeDue(ref TState state, ILimiter<TState> limiter, long now)
    {
        while (Count > 0 && _items[0].At <= now)
        {
            _items[0].Charge(ref state, limiter, _items[0].At);
            _marks?.NoteCharged(_items[0]);
            Permits -= _items[0].Permits;
            _items.RemoveFirst();
        }
    }

    /// <summary>Charges all bookings as early as possible, for an owner that does not know this list. Their instants are lost.</summary>
    public void ChargeAll(ref TState state, ILimiter<TState> limiter)
    {
        // One call for many bookings, because a limiter may need time for each reservation that it has.
        long permits = 0;
        for (var i = 0; i < Count; i++)
        {
            permits += _items[i].Permits;
            if (i + 1 == Count || permits + _items[i + 1].Permits > limiter.Limit)
            {
                new Booking<TState>(0, permits).Reserve(ref state, limiter, now: 0);
                permits = 0;
            }
        }
    }

    /// <summary>Lets the bookings count under the new numbers of their bucket.</summary>
    public void ForgetMembers()
    {
        for (var i = 0; i < Count; i++)
        {
            _items[i] = _items[i] with { Member = null };
        }
    }

    /// <summary>Returns the number of bookings up to an instant, inclusive.</summary>
    public int CountUpTo(long instant)
    {
        var low = 0;
        var high = Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_items[middle].At > instant)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        return low;
    }

    /// <summary>Returns the instants of the bookings in an interval, with both ends, that hold at least some permits.</summary>
    public IEnumerable<long> InstantsOf(long permits, long from, long to)
    {
        for (var i = CountUpTo(from - 1); i < Count && _items[i].At <= to; i++)
        {
            if (_items[i].Permits >= permits)
            {
                yield return _items[i].At;
            }
        }
    }

    /// <summary>Returns the permits that are booked before an instant.</summary>
    public long PermitsBefore(long instant)
    {
        var permits = Permits;
        if (Count > 0 && _items[Count - 1].At >= instant)
        {
            permits = 0;
            for (var i = 0; _items[i].At < instant; i++)
            {
                permits += _items[i].Permits;
            }
        }

        return (long)Int128.Min(permits, Limits.MaxPermits);
    }

    /// <summary>Finds a booking at the same instant: one of the same size if possible, or else one that is large enough.</summary>
    private int PlaceOf(in Booking<TState> booked)
    {
        var found = -1;
        for (var i = CountUpTo(booked.At) - 1; i >= 0 && _items[i].At == booked.At && booked.Permits > 0; i--)
        {
            if (_items[i].Permits == booked.Permits)
            {
                return i;
            }

            found = _items[i].Permits > booked.Permits ? i : found;
        }

        return found;
    }
}
