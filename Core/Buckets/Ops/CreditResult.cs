using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of a <see cref="CreditOp"/> or a <see cref="DebitOp"/>.</summary>
/// <param name="Outcome">Whether the permits were added.</param>
/// <param name="Present">The bucket's state afterwards, as the answer to a request for 0 permits.</param>
public readonly record struct CreditResult(CreditOutcome Outcome, LimiterDecision Present)
{
    private readonly long _debt;

    /// <summary>The balance afterwards. It equals the remaining permits, unless it is negative because the key has a debt.</summary>
    public long Balance
    {
        get => Present.Remaining - _debt;
        init => _debt = Math.Max(0, -value);
    }

    /// <summary>Whether the outcome is <see cref="CreditOutcome.TooMuch"/> because the key has <see cref="Limits.MaxCreditIds"/> ids.</summary>
    public bool HasTooManyIds { get; init; }

    /// <summary>The effect of the first call with this id; null if it had none, or if the bucket remembers only the id.</summary>
    internal Receipt? Receipt { get; init; }

    /// <summary>Whether the outcome and the state are equal.</summary>
    public bool Equals(CreditResult other) => (Outcome, Present, _debt, HasTooManyIds) == (other.Outcome, other.Present, other._debt, other.HasTooManyIds);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Outcome, Present, _debt);
}
