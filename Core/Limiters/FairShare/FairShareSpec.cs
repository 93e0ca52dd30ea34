using System.Collections.Frozen;
using System.ComponentModel;
using Throttle.Core.Fields;

namespace Throttle.Core.Limiters;

/// <summary><c>fair-share</c>: one budget for a group, divided among the members that ask.</summary>
/// <param name="Rate">The rate at which the budget refills.</param>
/// <param name="Burst">The most permits that the whole group can take at one instant, 1 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="By">The name of the attribute that names the member.</param>
public sealed record FairShareSpec(Rate Rate, long Burst, string By) : LimiterSpec
{
    /// <summary>The largest weight of a member.</summary>
    public const long MaxWeight = 1_000;

    /// <summary>The most members with a weight of their own.</summary>
    public const int MaxWeights = 1_000;

    private readonly ValueList<MemberWeight> _weights = [];
    private FrozenDictionary<Guid, long>? _weightsById;

    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<FairShareSpec> Definition { get; } = new(
        "fair-share",
        "One budget for a group, divided among its active members. An unused share goes to the others.",
        [FairShare.StateKind],
        new(
            new(new(1, TimeSpan.TicksPerSecond), 1, ""),
            new Field<FairShareSpec, Rate>("rate", Kinds.Rate, s => s.Rate, (s, v) => s with { Rate = v }, "Permits per period for the whole group, sustained.") { IsRequired = true },
            new Field<FairShareSpec, long>("burst", Kinds.Permits, s => s.Burst, (s, v) => s with { Burst = v }, "The most permits of the whole group at one instant.") { IsRequired = true },
            new Field<FairShareSpec, string?>("by", new TextKind("text", "user", static _ => null), s => s.By, (s, v) => s with { By = v ?? "" }, "The attribute that names the member.") { IsRequired = true },
            new Field<FairShareSpec, ValueList<MemberWeight>>("weights", new WeightsKind(), s => s.Weights, (s, v) => s with { Weights = v }, "The weights of members; all others have the weight 1."),
            new Field<FairShareSpec, long>("floor", new NumberKind(0, Limits.MaxPermits, isPermits: true), s => s.Floor, (s, v) => s with { Floor = v }, "Permits in each period of the rate that every active member gets first."))
        {
            ChecksTogether = static (spec, add) =>
            {
                if (spec.Floor > spec.Rate.Permits && spec.Rate.Permits >= 1)
                {
                    add("floor", $"floor is {spec.Floor}; use 0 to {spec.Rate.Permits}, which is the rate");
                }
            },
        });

    /// <summary>The weights of members. A member with twice the weight gets twice the share.</summary>
    public ValueList<MemberWeight> Weights
    {
        get => _weights;
        init => (_weights, _weightsById) = (value, null);
    }

    /// <summary>
    /// The permits in each period of the rate that every active member gets before the rest is divided by weight; 0 or more. If the rate is too
    /// small for all of them, they get equal shares.
    /// </summary>
    public long Floor { get; init; }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override long RefillTicks => Rate.TicksFor(Burst);

    /// <inheritdoc/>
    public override Quota Quota => Quota.OfFill(Burst, Rate);

    internal override bool RemembersRefusals => true;

    /// <summary>
    /// The member for which the limiter answers; null for a caller that is not limited to a share. It is not one of the numbers, so it does not
    /// matter whether two specs are equal.
    /// </summary>
    internal string? Member { get; init; }

    /// <summary>The weights by the hash of the member's name.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A weight is out of range.</exception>
    internal FrozenDictionary<Guid, long> WeightsById => _weightsById ??= Weights.ToFrozenDictionary(
        weight => FairShare.IdOf(weight.Member),
        weight => weight.Weight is >= 1 and <= MaxWeight
            ? weight.Weight
            : throw new ArgumentOutOfRangeException(nameof(Weights), weight.Weight, $"a weight is {weight.Weight}; use 1 to {MaxWeight}."));

    /// <summary>Returns the same limit for one member. All members share one table of weights.</summary>
    internal FairShareSpec For(string member)
    {
        // The copy takes over the table.
        _ = WeightsById;
        return this with { Member = member };
    }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) => visitor.Visit(new FairShare(this));

    /// <summary>Whether the numbers are equal.</summary>
    public bool Equals(FairShareSpec? other) => other is not null
        && (Rate, Burst, Floor) == (other.Rate, other.Burst, other.Floor)
        && string.Equals(By, other.By, StringComparison.Ordinal)
        && Weights == other.Weights;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Rate, Burst, Floor, By, Weights);
}
