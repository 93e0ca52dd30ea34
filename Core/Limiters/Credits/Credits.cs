using System.Security.Cryptography;
using System.Text;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// A prepaid balance. A fresh bucket holds an initial number of permits. They do not come back by time; <see cref="Credit"/> adds more.
/// </summary>
/// <remarks>
/// <para>A refusal has no time to retry, because only a credit helps.</para>
/// <para>Each credit has an id, and a credit whose id the bucket remembers is not added again. A bucket remembers the ids of its latest
/// <see cref="RememberedIds"/> credits and debits for as long as it exists.</para>
/// <para>The maximum only refuses credits. A balance can be above it, after a refund or under a smaller maximum.</para>
/// <para>Permits are never spent ahead in storage, because a crash must not lose permits that were paid for. So when the bucket is
/// persisted, every grant waits for storage.</para>
/// </remarks>
internal sealed class Credits : ILimiter<CreditsState>, IShiftingLimiter<CreditsState>
{
    /// <summary>The number of credit and debit ids that a bucket remembers: 64, with 16 bytes each.</summary>
    public const int RememberedIds = 64;

    /// <summary>The format of saved states.</summary>
    internal static readonly StateKind StateKind = new(10, "credits");

    private const int IdBytes = 16;

    // Stands in for a credit's id, so that a balance that was used never looks like a new one, which would get the initial permits again.
    private static readonly Guid[] Used = [Guid.AllBitsSet];

    private readonly long _initial;

    /// <summary>Creates a limiter for a balance of up to <paramref name="max"/> permits.</summary>
    /// <param name="initial">The permits in a fresh bucket, 0 to <paramref name="max"/>.</param>
    /// <param name="max">The most permits that a bucket can hold, 1 to <see cref="Limits.MaxPermits"/>.</param>
    /// <param name="debt">How far settlements and debits may take the balance below zero, 0 to <see cref="Limits.MaxPermits"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of range.</exception>
    public Credits(long initial, long max, long debt = 0)
    {
        MaxDebt = debt == 0 ? 0 : Limits.CheckPermits(debt, nameof(debt));
        Limit = Limits.CheckPermits(max, nameof(max));
        _initial = initial >= 0 && initial <= max
            ? initial
            : throw new ArgumentOutOfRangeException(nameof(initial), initial, $"initial is {initial}; use 0 to {max}, which is max.");
    }

    /// <inheritdoc/>
    /// <remarks>Credits can fill a bucket up to this number. A fresh one may hold less.</remarks>
    public long Limit { get; }

    /// <inheritdoc/>
    public long MaxDebt { get; }

    /// <inheritdoc/>
    public CreditsState Earlier(in CreditsState state, long ticks) => state with { Last = Math.Max(0, state.Last - ticks) };

    /// <inheritdoc/>
    public long ArrayBytesOf(in CreditsState state) => ArrayBytes.Of(state.Ids);

    public CreditsState Create(long now) => new() { Balance = _initial, Funded = _initial, Last = now };

    /// <inheritdoc/>
    public LimiterDecision Acquire(ref CreditsState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        if (cost > 0 && cost <= state.Balance)
        {
            state.Balance -= cost;
            state.Last = Math.Max(state.Last, now);
            return LimiterDecision.Allowed(LimitOf(state), state.Balance, 0, ResetAfter(state), new(cost, state.Last));
        }

        return Decide(state, cost, now);
    }

    /// <inheritdoc/>
    public LimiterDecision Peek(in CreditsState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        var asked = state;
        return Acquire(ref asked, cost, now, maxWaitTicks);
    }

    /// <summary>Adds permits, unless the state has the id or the balance would be above the maximum.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The permits or the id are out of range.</exception>
    public CreditOutcome Credit(ref CreditsState state, long permits, string id, long now)
    {
        _ = Limits.CheckPermits(permits, nameof(permits));
        var hash = HashOf(id);
        if (state.Ids is { } known && known.Contains(hash))
        {
            return CreditOutcome.Repeated;
        }

        if (state.Ids?.Contains(OfDebit(hash)) == true)
        {
            return CreditOutcome.OtherAmount;
        }

        if (permits > Limit - state.Balance)
        {
            return CreditOutcome.TooMuch;
        }

        Remember(ref state, hash);
        state.Balance += permits;
        state.Funded = Math.Min(Limits.MaxPermits, state.Funded + permits);
        state.Last = Math.Max(state.Last, now);
        return CreditOutcome.Added;
    }

    /// <summary>Takes permits, unless the state has the id or the balance would be below the allowed debt.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The permits or the id are out of range.</exception>
    public CreditOutcome Debit(ref CreditsState state, long permits, string id)
    {
        _ = Limits.CheckPermits(permits, nameof(permits));
        var hash = HashOf(id);
        if (state.Ids is { } known && known.Contains(hash))
        {
            return CreditOutcome.OtherAmount;
        }

        if (state.Ids?.Contains(OfDebit(hash)) == true)
        {
            return CreditOutcome.Repeated;
        }

        if (permits > state.Balance + MaxDebt)
        {
            return CreditOutcome.TooMuch;
        }

        Remember(ref state, OfDebit(hash));
        state.Balance -= permits;
        return CreditOutcome.Added;
    }

    /// <summary>Takes as many of the permits as the balance and the allowed debt cover.</summary>
    /// <returns>The permits that were taken.</returns>
    public long Charge(ref CreditsState state, long permits)
    {
        var charged = Math.Clamp(state.Balance + MaxDebt, 0, permits);
        state.Balance -= charged;
        return charged;
    }

    /// <summary>Keeps a state from being forgotten when its balance equals the initial one.</summary>
    public static void MarkUsed(ref CreditsState state) => state.Ids ??= Used;

    /// <summary>Whether a state has only a rest of the initial permits, and has seen no credit and no debit.</summary>
    public bool HasOnlyInitial(in CreditsState state) =>
        state.Balance >= 0 && state.Balance <= _initial && (state.Ids is null || state.Ids.AsSpan().SequenceEqual(Used));

    /// <inheritdoc/>
    /// <remarks>Permits that were paid for come back even if the balance is then above the maximum.</remarks>
    public bool Return(ref CreditsState state, in Grant grant, long now)
    {
        var given = Math.Min(grant.Permits, Math.Max(Limit, state.Funded) - state.Balance);
        state.Balance += Math.Max(0, given);
        state.Funded = Math.Max(state.Funded, state.Balance);
        return given > 0;
    }

    /// <inheritdoc/>
    /// <remarks>Negative if the balance is above the maximum.</remarks>
    public long MissingOf(in CreditsState state, long now) => Limit - state.Balance;

    /// <inheritdoc/>
    public CreditsState CarryOver(in CreditsState state, ILimiter<CreditsState> previous, OnChange onChange, long now)
    {
        ArgumentNullException.ThrowIfNull(previous);
        var seen = Math.Max(state.Last, now);
        if (onChange == OnChange.Reset)
        {
            return Create(seen);
        }

        // Credits were paid for, so other numbers neither take nor give any.
        var carried = state with { Last = seen };
        if (((Credits)previous)._initial != _initial)
        {
            MarkUsed(ref carried);
        }

        return carried;
    }

    /// <inheritdoc/>
    public CreditsState CreateWith(long remaining, long now) => new() { Balance = Math.Clamp(remaining, 0, Limit), Funded = Limit, Last = now };

    /// <inheritdoc/>
    public bool IsFresh(in CreditsState state, long now) => state.Balance == _initial && state.Ids is null;

    /// <inheritdoc/>
    public bool IsAtLeastAsStrict(in CreditsState stored, in CreditsState actual, long now) =>
        stored.Balance <= actual.Balance && (actual.Ids is null || (stored.Ids is { } known && actual.Ids.All(known.Contains)));

    /// <inheritdoc/>
    public byte[] Save(in CreditsState state)
    {
        var writer = new StateWriter(StateKind).Add(state.Last).Add(state.Balance).Add((long)(state.Ids?.Length ?? 0));
        foreach (var id in state.Ids ?? [])
        {
            writer.Add(id);
        }

        // Without a further number, the limit counts as funded. Earlier releases read no number below 1.
        var funded = Math.Max(1, Math.Max(state.Funded, state.Balance));
        return (funded != Limit ? writer.Add(funded) : writer).ToArray();
    }

    /// <inheritdoc/>
    public CreditsState Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var state = new CreditsState { Last = reader.Instant(), Balance = reader.Long(-Limits.MaxPermits, Limits.MaxPermits) };
        var count = reader.Count(IdBytes);
        if (count > RememberedIds)
        {
            throw new FormatException($"The saved state holds {count} ids where at most {RememberedIds} can be.");
        }

        state.Ids = count == 0 ? null : new Guid[count];
        for (var i = 0; i < count; i++)
        {
            state.Ids![i] = reader.Guid();
        }

        state.Funded = reader.Rest.IsEmpty ? Limit : reader.Long(1, Limits.MaxPermits);
        state.Balance = Math.Min(state.Balance, state.Funded);
        reader.End();
        return state;
    }

    // A new array, because copies of the state share the old one.
    private static void Remember(ref CreditsState state, Guid hash) => state.Ids = [.. (state.Ids ?? []).TakeLast(RememberedIds - 1), hash];

    // Another byte order tells a debit from a credit with the same id.
    private static Guid OfDebit(Guid hash) => new(hash.ToByteArray(), bigEndian: true);

    // Part of a cryptographic hash, so that nobody can find another id with the same hash.
    private static Guid HashOf(string id)
    {
        if (string.IsNullOrEmpty(id) || id.Length > Limits.MaxCreditIdLength)
        {
            throw new ArgumentOutOfRangeException(
                nameof(id), $"The id of the credit has {id?.Length ?? 0} characters; use 1 to {Limits.MaxCreditIdLength}.");
        }

        return new(SHA256.HashData(Encoding.UTF8.GetBytes(id)).AsSpan(0, IdBytes));
    }

    private LimiterDecision Decide(in CreditsState state, long cost, long now) =>
        cost == 0
            ? LimiterDecision.Allowed(LimitOf(state), Math.Max(0, state.Balance), 0, ResetAfter(state), new(0, Math.Max(state.Last, now)))
            : LimiterDecision.TooLarge(LimitOf(state), Math.Max(0, state.Balance), ResetAfter(state));

    // Clients rely on a remainder that is not above the limit.
    private long LimitOf(in CreditsState state) => Math.Max(Limit, state.Balance);

    private long ResetAfter(in CreditsState state) => IsFresh(state, state.Last) ? 0 : Ticks.Never;
}
