using System.ComponentModel;
using Throttle.Core.Fields;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary><c>credits</c>: a prepaid balance to which permits are added by request.</summary>
/// <param name="Max">The highest balance that a credit may lead to, 1 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="Initial">The permits in a fresh bucket, 0 to <paramref name="Max"/>.</param>
public sealed record CreditsSpec(long Max, long Initial) : LimiterSpec
{
    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<CreditsSpec> Definition { get; } = new(
        "credits",
        "A prepaid balance: a new key has the initial permits, nothing comes back by time, and permits are added by a credit.",
        [Credits.StateKind],
        new(
            new(1, 0),
            new Field<CreditsSpec, long>("max", Kinds.Permits, s => s.Max, (s, v) => s with { Max = v }, "The highest balance that a credit may lead to.") { IsRequired = true },
            new Field<CreditsSpec, long>("initial", new NumberKind(0, Limits.MaxPermits, isPermits: true), s => s.Initial, (s, v) => s with { Initial = v }, "The permits that a new key has."),
            new Field<CreditsSpec, long>("debt", new NumberKind(0, Limits.MaxPermits, isPermits: true), s => s.Debt, (s, v) => s with { Debt = v }, "How far settlements and debits may take the balance below 0.") { IsExtension = true })
        {
            ChecksTogether = static (spec, add) =>
            {
                if (spec.Initial > spec.Max && spec.Max >= 1)
                {
                    add("initial", $"initial is {spec.Initial}; use 0 to {spec.Max}, which is max");
                }
            },
        });

    /// <summary>
    /// How far settlements and debits may take the balance below 0; 0 to <see cref="Limits.MaxPermits"/>, and 0 by default. A request always
    /// needs a balance of at least its cost.
    /// </summary>
    public long Debt { get; init; }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override long RefillTicks => Ticks.Never;

    /// <inheritdoc/>
    public override Quota Quota => new(Max, 0);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) => visitor.Visit(new Credits(Initial, Max, Debt));
}
