using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// The permits of one bucket that clients have taken ahead and may not have used yet. The bucket was charged when they were taken. This list
/// only keeps the bucket from becoming so full that it could grant more than a full bucket, together with the clients.
/// </summary>
internal sealed class PrefetchedPermits
{
    private const int MostClients = 100;

    private static readonly StateKind Kind = new(206, "prefetched permits");

    // In the order of expiry.
    private readonly List<Holding> _holdings = [];

    public bool IsEmpty => _holdings.Count == 0;

    /// <summary>Whether as many clients as possible hold permits.</summary>
    public bool IsFull => _holdings.Count >= MostClients;

    /// <summary>The permits of all clients.</summary>
    public long Total { get; private set; }

    /// <summary>The instant at which the first permits expire; there must be some.</summary>
    public long NextExpiryAt => _holdings[0].ExpiresAt;

    /// <summary>Reads the bytes of <see cref="Save"/>.</summary>
    /// <param name="saved">The bytes; afterwards, the state of the limiter.</param>
    /// <exception cref="FormatException">The bytes have another form.</exception>
    public static PrefetchedPermits Restore(ref ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, Kind);
        var prefetched = new PrefetchedPermits();
        for (var left = reader.Long(1, MostClients); left > 0; left--)
        {
            var client = reader.Long(long.MinValue, long.MaxValue);
            var permits = reader.Long(1, Limits.MaxPermits);
            prefetched.Add(client, permits, expiresAt: reader.Long(0, Ticks.Never));
        }

        saved = reader.Rest;
        return prefetched;
    }

    /// <summary>Saves this list, followed by the saved state of the limiter.</summary>
    public byte[] Save(byte[] state)
    {
        var writer = new StateWriter(Kind).Add((long)_holdings.Count);
        foreach (var holding in _holdings)
        {
            writer.Add(holding.Client).Add(holding.Permits).Add(holding.ExpiresAt);
        }

        return [.. writer.ToArray(), .. state];
    }

    public PrefetchedPermits Copy()
    {
        var copy = new PrefetchedPermits { Total = Total };
        copy._holdings.AddRange(_holdings);
        return copy;
    }

    /// <summary>Records what a client holds from now on.</summary>
    public void Add(long client, long permits, long expiresAt)
    {
        var place = _holdings.Count;
        while (place > 0 && _holdings[place - 1].ExpiresAt > expiresAt)
        {
            place--;
        }

        _holdings.Insert(place, new(client, permits, expiresAt));
        Total += permits;
    }

    /// <summary>Forgets the permits of a client.</summary>
    /// <returns>The permits and their expiry; the default value when the client holds none, or they have expired.</returns>
    public (long Permits, long ExpiresAt) Remove(long client)
    {
        var place = _holdings.FindIndex(holding => holding.Client == client);
        return place < 0 ? default : RemoveAt(place);
    }

    /// <summary>Brings a state up to date: its level leaves room for the permits for as long as clients may use them.</summary>
    public void Settle<TState>(ref TState state, ILimiter<TState> limiter, long now)
        where TState : struct
    {
        while (!IsEmpty && NextExpiryAt <= now)
        {
            limiter.LeaveRoom(ref state, Total, NextExpiryAt, NextExpiryAt);
            RemoveAt(0);
        }

        if (!IsEmpty)
        {
            limiter.LeaveRoom(ref state, Total, now, now);
        }
    }

    /// <summary>Makes a state leave enough room until all permits have expired, for an owner that does not know this list.</summary>
    public void LeaveRoom<TState>(ref TState state, ILimiter<TState> limiter)
        where TState : struct => limiter.LeaveRoom(ref state, Total, _holdings[^1].ExpiresAt, now: 0);

    /// <summary>
    /// Prepares a state for a call that may reserve permits for later. The reservation lowers the level, so <see cref="Settle"/> no longer
    /// limits what refills. If a bucket cannot hold the permits of both, the state must leave the room before.
    /// </summary>
    public void PrepareWait<TState>(long permits, ref TState state, ILimiter<TState> limiter, long now)
        where TState : struct
    {
        if (permits > limiter.Limit - Total)
        {
            limiter.LeaveRoom(ref state, Total, _holdings[^1].ExpiresAt, now);
        }
    }

    private (long Permits, long ExpiresAt) RemoveAt(int place)
    {
        var (_, permits, expiresAt) = _holdings[place];
        _holdings.RemoveAt(place);
        Total -= permits;
        return (permits, expiresAt);
    }

    private readonly record struct Holding(long Client, long Permits, long ExpiresAt);
}
