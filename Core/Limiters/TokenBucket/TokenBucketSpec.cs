using System.ComponentModel;
using Throttle.Core.Fields;

namespace Throttle.Core.Limiters;

/// <summary><c>token-bucket</c>: a capacity that refills at a steady rate, or several of them that must all have the permits.</summary>
/// <param name="Bandwidths">1 to <see cref="Limits.MaxBandwidths"/> bandwidths.</param>
public sealed record TokenBucketSpec(ValueList<Bandwidth> Bandwidths) : LimiterSpec
{
    /// <summary>Creates a token bucket with one bandwidth.</summary>
    public TokenBucketSpec(long capacity, Rate refill)
        : this([new Bandwidth(capacity, refill)])
    {
    }

    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<TokenBucketSpec> Definition { get; } = new(
        "token-bucket",
        "A bucket of permits that refills at a rate, or several such bandwidths that must all have the permits.",
        [SteadyRateLimiter.StateKind, MultiTokenBucket.StateKind, KeyLockout.StateKind],
        new(
            new(1, new(1, TimeSpan.TicksPerSecond)),
            new BandwidthsField(),
            new Field<TokenBucketSpec, long>(
                "debt",
                new NumberKind(0, Limits.MaxPermits - 1, isPermits: true) { IsCheckedTogether = true, RangeText = $"0 to {Limits.MaxPermits} less the capacity" },
                s => s.Debt,
                (s, v) => s with { Debt = v },
                "Permits above the capacity that one call may take if it waits until they have come; goes with one bandwidth."),
            KeyLockout.FieldOf<TokenBucketSpec>())
        {
            ChecksTogether = CheckDebt,
        });

    /// <summary>
    /// The permits above the capacity that one call may take if it waits for them, 0 or more. Only for a single bandwidth.
    /// </summary>
    public long Debt { get; init; }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override bool CanPrefetch => !HasLockout && Bandwidths is not null && Bandwidths.All(bandwidth => IsSlowEnough(bandwidth.Refill.TicksFor(bandwidth.Capacity)));

    /// <inheritdoc/>
    public override long RefillTicks
    {
        get
        {
            // Every new key asks for this, so it allocates nothing.
            var longest = 0L;
            foreach (var bandwidth in Bandwidths is null ? [] : Bandwidths.AsSpan())
            {
                longest = Math.Max(longest, bandwidth.Refill.TicksFor(bandwidth.Capacity));
            }

            return AtLeastLockout(longest);
        }
    }

    /// <inheritdoc/>
    /// <remarks>Of several bandwidths, it is the one that limits a single request: the smallest, and of equal ones the slowest.</remarks>
    public override Quota Quota
    {
        get
        {
            var least = new Quota(long.MaxValue, 0);
            foreach (var bandwidth in Bandwidths.AsSpan())
            {
                var quota = Quota.OfFill(bandwidth.Capacity, bandwidth.Refill);
                least = quota.Permits < least.Permits || (quota.Permits == least.Permits && quota.WindowTicks > least.WindowTicks) ? quota : least;
            }

            return least;
        }
    }

    internal override IReadOnlyList<Rate> SteadyRates => [.. Bandwidths.Select(bandwidth => bandwidth.Refill)];

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) => Bandwidths is [var only]
        ? VisitWithLockout(visitor, new TokenBucket(only.Capacity, only.Refill, Debt))
        : VisitWithLockout(visitor, new MultiTokenBucket(Bandwidths));

    private static void CheckDebt(TokenBucketSpec spec, Action<string, string> add)
    {
        var capacity = spec.Bandwidths is [var only, ..] ? Math.Clamp(only.Capacity, 1, Limits.MaxPermits) : 1;
        if (spec.Debt < 0 || spec.Debt > Limits.MaxPermits - capacity)
        {
            add("debt", $"debt is {spec.Debt}; use 0 to {Limits.MaxPermits - capacity}");
        }
        else if (spec.Debt > 0 && spec.Bandwidths?.Count > 1)
        {
            add("debt", $"debt is {spec.Debt}, which goes with one bandwidth; there are {spec.Bandwidths.Count}");
        }
    }
}
