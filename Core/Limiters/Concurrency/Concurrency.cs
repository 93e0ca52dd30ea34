using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// Limits the number of permits that are held at the same time. Each grant is a lease. Its holder renews it while working, and returns it
/// when done. A lease that is not renewed ends exactly one lease time after it was granted or last renewed.
/// </summary>
/// <remarks>
/// Nobody knows when a holder will return a lease, so nothing can be reserved. A call is granted now or refused, whatever wait it accepts.
/// A refusal states the time by which enough leases will end if none is renewed or returned; that is an upper bound, not a promise. The id
/// of a lease has 128 random bits, so that only its holder can renew or return it. Leases survive rule changes, except with
/// <see cref="OnChange.Reset"/>. A renewal uses the new lease time.
/// </remarks>
internal sealed class Concurrency : ILeaseLimiter<ConcurrencyState>
{
    /// <summary>The format of saved states.</summary>
    internal static readonly StateKind StateKind = new(7, "leases");

    private const int LeaseBytes = 32;

    // The system's generator takes nearly as long for one id as for many.
    private const int IdsAtOnce = 64;

    [ThreadStatic]
    private static Guid[]? _ids;

    [ThreadStatic]
    private static int _idsLeft;

    private readonly long _leaseTicks;
    private readonly Func<Guid> _newLeaseId;

    /// <summary>Creates a limiter for at most <paramref name="limit"/> permits at the same time.</summary>
    /// <param name="limit">1 to <see cref="Limits.MaxPermits"/>. Each lease needs 32 bytes.</param>
    /// <param name="leaseTicks">The lease time in ticks, 1 µs to 400 days.</param>
    /// <param name="newLeaseId">
    /// Creates the ids of leases. They must be unique and not <see cref="Guid.Empty"/>. By default (null) an id has 128 bits from the
    /// system's cryptographic random number generator. Simulations pass a function with a seed.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of range.</exception>
    public Concurrency(long limit, long leaseTicks, Func<Guid>? newLeaseId = null)
    {
        Limit = Limits.CheckPermits(limit, nameof(limit));
        _leaseTicks = Limits.CheckPeriod(leaseTicks, nameof(leaseTicks));
        _newLeaseId = newLeaseId ?? RandomLeaseId;
    }

    /// <inheritdoc/>
    public long Limit { get; }

    /// <inheritdoc/>
    public long ArrayBytesOf(in ConcurrencyState state) => state.Leases.Bytes;

    public bool WouldGrow(in ConcurrencyState state, long now) => state.Leases.IsFull && FirstHeld(state, Math.Max(now, state.Last)) == 0;

    public ConcurrencyState Create(long now) => new() { Last = now };

    /// <inheritdoc/>
    public LimiterDecision Acquire(ref ConcurrencyState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        if (cost == 0 || cost > Limit)
        {
            return Decide(state, cost, now);
        }

        End(ref state, now);
        var decision = Decide(state, cost, now);
        if (!decision.IsAllowed)
        {
            return decision;
        }

        var grant = decision.Grant with { LeaseId = _newLeaseId() };
        Add(ref state, grant);
        return decision.With(grant);
    }

    /// <inheritdoc/>
    /// <remarks>The answer's grant has no lease id.</remarks>
    public LimiterDecision Peek(in ConcurrencyState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        return Decide(state, cost, now);
    }

    /// <inheritdoc/>
    public bool Return(ref ConcurrencyState state, in Grant grant, long now)
    {
        End(ref state, now);
        if (PlaceOf(state, grant.LeaseId) is not { } place)
        {
            return false;
        }

        state.Held -= state.Leases[place].Permits;
        state.Leases.RemoveAt(place);
        return true;
    }

    /// <inheritdoc/>
    /// <remarks>The leases that would end last are returned first.</remarks>
    public void GiveBack(ref ConcurrencyState state, long permits, long now)
    {
        Limits.CheckCost(permits);
        End(ref state, now);
        while (permits > 0 && state.Leases.Count > 0)
        {
            var last = state.Leases.Count - 1;
            var given = Math.Min(permits, state.Leases[last].Permits);
            state.Held -= given;
            permits -= given;
            if (given == state.Leases[last].Permits)
            {
                state.Leases.RemoveAt(last);
            }
            else
            {
                state.Leases[last] = state.Leases[last] with { Permits = state.Leases[last].Permits - given };
            }
        }
    }

    /// <inheritdoc/>
    public long? Renew(ref ConcurrencyState state, Guid leaseId, long now)
    {
        End(ref state, now);
        if (PlaceOf(state, leaseId) is not { } place)
        {
            return null;
        }

        var lease = state.Leases[place] with { ExpiresAt = Ticks.Add(state.Last, _leaseTicks) };
        state.Leases.RemoveAt(place);
        InsertByExpiry(ref state, lease);
        return lease.ExpiresAt;
    }

    /// <inheritdoc/>
    public IEnumerable<(long Permits, long EndsAt)> LeasesOf(in ConcurrencyState state, long now, int most)
    {
        var leases = new List<(long Permits, long EndsAt)>();
        for (var i = FirstHeld(state, Math.Max(now, state.Last)); i < state.Leases.Count && leases.Count < most; i++)
        {
            leases.Add((state.Leases[i].Permits, state.Leases[i].ExpiresAt));
        }

        return leases;
    }

    /// <inheritdoc/>
    public ConcurrencyState CarryOver(in ConcurrencyState state, ILimiter<ConcurrencyState> previous, OnChange onChange, long now)
    {
        var carried = state;
        carried.Leases = state.Leases.Copy();
        End(ref carried, now);
        return onChange == OnChange.Reset ? Create(carried.Last) : carried;
    }

    /// <inheritdoc/>
    /// <remarks>The missing permits are held by a lease without a holder, which ends after one lease time.</remarks>
    public ConcurrencyState CreateWith(long remaining, long now)
    {
        var state = Create(now);
        if (Math.Clamp(remaining, 0, Limit) is var left && left < Limit)
        {
            Add(ref state, GrantOf(Limit - left, now) with { LeaseId = _newLeaseId() });
        }

        return state;
    }

    /// <inheritdoc/>
    public bool IsFresh(in ConcurrencyState state, long now) => ResetAfter(state, Math.Max(now, state.Last)) == 0;

    /// <inheritdoc/>
    /// <remarks>True when both have the same live leases.</remarks>
    public bool IsAtLeastAsStrict(in ConcurrencyState stored, in ConcurrencyState actual, long now)
    {
        var seen = Math.Max(now, actual.Last);
        return actual.Leases.EndsAs(stored.Leases, FirstHeld(actual, seen), FirstHeld(stored, seen));
    }

    /// <inheritdoc/>
    public byte[] Save(in ConcurrencyState state)
    {
        var writer = new StateWriter(StateKind).Add(state.Last).Add((long)state.Leases.Count);
        for (var i = 0; i < state.Leases.Count; i++)
        {
            var (id, permits, expiresAt) = state.Leases[i];
            writer.Add(id).Add(permits).Add(expiresAt);
        }

        return writer.ToArray();
    }

    /// <inheritdoc/>
    public ConcurrencyState Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var state = Create(reader.Instant());
        var count = reader.Count(LeaseBytes);
        long before = 0;
        for (var i = 0; i < count; i++)
        {
            var id = reader.Guid();
            var permits = reader.Long(1, Limits.MaxPermits - state.Held);
            before = reader.Long(before, Ticks.Never);
            state.Held += permits;
            state.Leases.Add(new(id, permits, before));
        }

        reader.End();
        return state;
    }

    private static void Add(ref ConcurrencyState state, in Grant grant)
    {
        state.Held += grant.Permits;
        InsertByExpiry(ref state, new(grant.LeaseId, grant.Permits, grant.ExpiresAt));
    }

    /// <summary>Inserts a lease in the order of expiry. It belongs at the end, unless the lease time was shortened.</summary>
    private static void InsertByExpiry(ref ConcurrencyState state, Lease lease)
    {
        var place = state.Leases.Count;
        while (place > 0 && state.Leases[place - 1].ExpiresAt > lease.ExpiresAt)
        {
            place--;
        }

        state.Leases.Insert(place, lease);
    }

    private static void End(ref ConcurrencyState state, long now)
    {
        state.Last = Math.Max(now, state.Last);
        while (state.Leases.Count > 0 && state.Leases[0].ExpiresAt <= state.Last)
        {
            state.Held -= state.Leases[0].Permits;
            state.Leases.RemoveFirst();
        }
    }

    private static int FirstHeld(in ConcurrencyState state, long seen)
    {
        var first = 0;
        while (first < state.Leases.Count && state.Leases[first].ExpiresAt <= seen)
        {
            first++;
        }

        return first;
    }

    private static int? PlaceOf(in ConcurrencyState state, Guid leaseId)
    {
        for (var i = 0; i < state.Leases.Count; i++)
        {
            if (state.Leases[i].Id == leaseId)
            {
                return i;
            }
        }

        return null;
    }

    private static Guid RandomLeaseId()
    {
        // Guid.NewGuid is not used, because six of its bits are fixed.
        var ids = _ids ??= new Guid[IdsAtOnce];
        if (_idsLeft == 0)
        {
            RandomNumberGenerator.Fill(MemoryMarshal.AsBytes(ids.AsSpan()));
            _idsLeft = IdsAtOnce;
        }

        return ids[--_idsLeft];
    }

    private Grant GrantOf(long permits, long now) => new(permits, now, Ticks.Add(now, _leaseTicks));

    private LimiterDecision Decide(in ConcurrencyState state, long cost, long now)
    {
        var seen = Math.Max(now, state.Last);
        var (held, freedAt) = Held(state, Math.Min(cost, Limit), seen);
        var remaining = Math.Max(0, Limit - held);
        var resetAfter = ResetAfter(state, seen);
        if (cost > Limit)
        {
            return LimiterDecision.TooLarge(Limit, remaining, resetAfter);
        }

        if (cost > remaining)
        {
            return LimiterDecision.Refused(Limit, remaining, freedAt - seen, resetAfter);
        }

        if (cost == 0)
        {
            return LimiterDecision.Allowed(Limit, remaining, 0, resetAfter, new Grant(0, seen));
        }

        var grant = GrantOf(cost, seen);
        resetAfter = Math.Max(resetAfter, grant.ExpiresAt - seen);
        return LimiterDecision.Allowed(Limit, remaining - cost, 0, resetAfter, grant);
    }

    /// <summary>Returns the permits held now, and the first instant at which enough leases for the cost have ended.</summary>
    private (long Held, long FreedAt) Held(in ConcurrencyState state, long cost, long seen)
    {
        var held = state.Held;
        var surplus = held + cost - Limit;
        var freedAt = seen;
        for (var i = 0; i < state.Leases.Count && (surplus > 0 || state.Leases[i].ExpiresAt <= seen); i++)
        {
            var (_, permits, expiresAt) = state.Leases[i];
            held -= expiresAt <= seen ? permits : 0;
            surplus -= permits;
            freedAt = expiresAt;
        }

        return (held, Math.Max(seen, freedAt));
    }

    private static long ResetAfter(in ConcurrencyState state, long seen)
    {
        var lastLease = state.Leases.Count > 0 ? state.Leases[state.Leases.Count - 1].ExpiresAt : 0;
        return Math.Max(0, lastLease - seen);
    }
}
