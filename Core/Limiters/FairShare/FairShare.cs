using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;

namespace Throttle.Core.Limiters;

/// <summary>
/// A token bucket for a group. A part of its permits is reserved for each active member, by weight. A member takes what is reserved for it, and
/// what is reserved for nobody.
/// </summary>
/// <remarks>
/// <para><b>The whole.</b> In any interval, the group gets at most burst + rate × interval. This bound is exact, as for a
/// <see cref="TokenBucket"/>, because the parts only decide who may take from that bucket.</para>
/// <para><b>The parts.</b> The refill flows to the active members by weight. When the reserve of a member is full, its part flows to the others.
/// So members that ask for less than their share get all of it, and the others divide the rest.</para>
/// <para>A member is active until it has not asked for as long as the whole burst needs to refill, and at least for a minute. Its share of the
/// refill is lent to the others sooner, as soon as its reserve is full. When it asks again, it has its share of the refill at once.</para>
/// <para>When the budget is full, nobody lacks anything, and the division begins anew.</para>
/// <para>Permits are whole, and reserves are not. So less than one permit for each active member can stay in the bucket for a while.</para>
/// <para>There are no reservations ahead, because the share of a member may change before its turn comes.</para>
/// </remarks>
internal sealed partial class FairShare : ILimiter<FairShareState>, ILevelLimiter<FairShareState>
{
    /// <summary>The most members with a reserve of their own. Further ones have one together.</summary>
    public const int MaxMembers = 1_000;

    /// <summary>The format of saved states.</summary>
    internal static readonly StateKind StateKind = new(12, "shares");

    private const int MemberBytes = 40;
    private static readonly Guid Others = new(1, 0, 0, new byte[8]);

    private readonly TokenBucket _budget;
    private readonly SteadyRate _rate;
    private readonly long _idleTicks;
    private readonly Guid? _member;

    // The part of the refill that goes to each member first, of 2^30.
    private readonly long _floor;
    private readonly FrozenDictionary<Guid, long> _weights;

    /// <summary>Creates the limiter for one member.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of range.</exception>
    public FairShare(FairShareSpec spec)
    {
        _budget = new(spec.Burst, spec.Rate);
        _rate = new(spec.Burst, spec.Rate);
        _idleTicks = Math.Max(TimeSpan.TicksPerMinute, spec.RefillTicks);
        _member = spec.Member is { } member ? IdOf(member) : null;
        _floor = spec.Floor >= 0 && spec.Floor <= spec.Rate.Permits
            ? (long)((Int128)Whole * spec.Floor / spec.Rate.Permits)
            : throw new ArgumentOutOfRangeException(nameof(spec), spec.Floor, $"floor is {spec.Floor}; use 0 to {spec.Rate.Permits}.");
        _weights = spec.WeightsById;
    }

    /// <inheritdoc/>
    public long Limit => _rate.Capacity;

    /// <inheritdoc/>
    public long ArrayBytesOf(in FairShareState state) => ArrayBytes.Of(state.Members);

    public bool WouldGrow(in FairShareState state, long now)
    {
        Decide(state, 1, now, out var next);
        return ArrayBytesOf(next) > ArrayBytesOf(state);
    }

    public FairShareState Create(long now) => new() { Budget = _budget.Create(now) };

    public long RetryInsteadOf(long waitTicks, long maxWaitTicks, int ahead) => waitTicks;

    /// <inheritdoc/>
    public LimiterDecision Acquire(ref FairShareState state, long cost, long now, long maxWaitTicks = 0)
    {
        var decision = Decide(state, cost, now, out var next);
        state = cost > 0 && cost <= Limit ? next : state;
        return decision;
    }

    /// <inheritdoc/>
    public LimiterDecision Peek(in FairShareState state, long cost, long now, long maxWaitTicks = 0) => Decide(state, cost, now, out _);

    /// <inheritdoc/>
    /// <remarks>The permits go to the whole group, and are divided again.</remarks>
    public bool Return(ref FairShareState state, in Grant grant, long now)
    {
        var budget = state.Budget;
        var isReturned = _budget.Return(ref budget, grant, now);
        state.Budget = budget;
        return isReturned;
    }

    /// <inheritdoc/>
    public void ReturnUnrefilled(ref FairShareState state, in Grant grant, long now, bool isOverdue)
    {
        var budget = state.Budget;
        _budget.ReturnUnrefilled(ref budget, grant, now, isOverdue);
        state.Budget = budget;
    }

    /// <inheritdoc/>
    public long UnrefilledOf(in Grant grant, long now) => _budget.UnrefilledOf(grant, now);

    /// <inheritdoc/>
    public FairShareState CarryOver(in FairShareState state, ILimiter<FairShareState> previous, OnChange onChange, long now) => new()
    {
        Budget = _budget.CarryOver(state.Budget, ((FairShare)previous)._budget, onChange, now),
        Members = onChange == OnChange.Reset ? null : WithoutReserves(state.Members),
    };

    /// <inheritdoc/>
    public FairShareState CreateWith(long remaining, long now) => new() { Budget = _budget.CreateWith(remaining, now) };

    /// <inheritdoc/>
    public bool IsFresh(in FairShareState state, long now) => _budget.IsFresh(state.Budget, now);

    /// <inheritdoc/>
    public bool TrySpendAhead(ref FairShareState state, long permits, long now)
    {
        var budget = state.Budget;
        var isSpent = _budget.TrySpendAhead(ref budget, permits, now);
        state.Budget = budget;
        return isSpent;
    }

    /// <inheritdoc/>
    public bool TryCharge(ref FairShareState state, long permits, long now)
    {
        var budget = state.Budget;
        var isCharged = _budget.TryCharge(ref budget, permits, now);
        state.Budget = budget;
        return isCharged;
    }

    /// <inheritdoc/>
    public long MissingOf(in FairShareState state, long now) => _budget.MissingOf(state.Budget, now);

    /// <inheritdoc/>
    /// <remarks>This compares what the whole group can take, not its division.</remarks>
    public bool IsAtLeastAsStrict(in FairShareState stored, in FairShareState actual, long now) =>
        _budget.IsAtLeastAsStrict(stored.Budget, actual.Budget, now);

    /// <inheritdoc/>
    public byte[] Save(in FairShareState state)
    {
        var writer = new StateWriter(StateKind)
            .Add(state.Budget.Last).Add(_rate.UnitsPerPermit).Add(state.Budget.Level).Add((long)(state.Members?.Length ?? 0));
        foreach (var member in state.Members ?? [])
        {
            writer.Add(member.Id).Add(member.AskedAt).Add(member.Reserve);
        }

        return writer.ToArray();
    }

    /// <inheritdoc/>
    public FairShareState Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var last = reader.Instant();
        var unitsPerPermit = reader.Long(1, Limits.MaxPeriodTicks);
        var level = reader.Int128();
        var count = reader.Count(MemberBytes);
        if (count > MaxMembers + 1)
        {
            throw new FormatException($"The saved state holds {count} members where at most {MaxMembers + 1} can be.");
        }

        var members = count == 0 ? null : new ShareMember[count];
        for (var i = 0; i < count; i++)
        {
            members![i] = new(reader.Guid(), reader.Instant(), reader.Int128());
        }

        reader.End();
        return new()
        {
            Budget = new(_rate.Clamp(_rate.Convert(level, unitsPerPermit)), last),
            Members = unitsPerPermit == _rate.UnitsPerPermit && members?.All(member => member.Reserve >= 0 && member.Reserve <= _rate.Full) != false
                ? members
                : WithoutReserves(members),
        };
    }

    private static ShareMember[]? WithoutReserves(ShareMember[]? members) =>
        members is null ? null : Array.ConvertAll(members, member => member with { Reserve = 0 });

    /// <summary>Returns a part of the cryptographic hash of a name, so that nobody can choose a name with the share of another member.</summary>
    internal static Guid IdOf(string member) => new(SHA256.HashData(Encoding.UTF8.GetBytes(member)).AsSpan(0, 16));

    private LimiterDecision Decide(in FairShareState state, long cost, long now, out FairShareState next)
    {
        Limits.CheckCost(cost);
        next = At(state, now, out var own);
        var (level, last) = (next.Budget.Level, next.Budget.Last);
        var free = FreeFor(next, own);
        var taken = cost > Limit ? 0 : _rate.Units(cost);
        if (cost > Limit)
        {
            return LimiterDecision.TooLarge(Limit, _rate.Permits(free), _rate.TicksUntil(level, _rate.Full));
        }

        if (taken > free && cost > 0)
        {
            return LimiterDecision.Refused(Limit, _rate.Permits(free), RetryAfter(next, own, taken), _rate.TicksUntil(level, _rate.Full));
        }

        next.Budget = new(level - taken, last);
        if (own >= 0)
        {
            // At has made this array for this call.
            next.Members![own] = next.Members[own] with { Reserve = Int128.Max(0, next.Members[own].Reserve - taken) };
        }

        // The search is slow, so only a caller who has to wait gets it.
        var remaining = _rate.Permits(free - taken);
        return LimiterDecision.Allowed(Limit, remaining, 0, _rate.TicksUntil(level - taken, _rate.Full), new(cost, last))
            .WithNextPermitAfter(remaining == 0 && cost > 0 ? RetryAfter(next, own, _rate.Units(1)) : 0);
    }
}
