namespace Throttle.Core.Usage;

/// <summary>
/// The counts of one rule. For a queue they include work: added items count as allowed, refused ones as refused, expired and permanently
/// failed ones as errors, and delivered ones as permits. All numbers are 0 or more, never decrease, and stop at the largest 64-bit number.
/// </summary>
/// <param name="Allowed">The decisions that allowed a request, under an enforced or a shadow rule.</param>
/// <param name="Refused">The decisions that refused a request.</param>
/// <param name="ShadowRefused">The decisions in which a shadow rule would have refused a request.</param>
/// <param name="Errors">The decisions without an answer, in which the rule's <c>on-error</c> decided.</param>
/// <param name="Permits">The permits granted. Returned permits are not subtracted.</param>
public readonly record struct UsageCounts(long Allowed, long Refused, long ShadowRefused, long Errors, long Permits)
{
    /// <summary>Whether all counts are zero.</summary>
    public bool IsZero => this == default;

    /// <summary>Adds two counts.</summary>
    public static UsageCounts operator +(UsageCounts a, UsageCounts b) => new(
        Sum(a.Allowed, b.Allowed),
        Sum(a.Refused, b.Refused),
        Sum(a.ShadowRefused, b.ShadowRefused),
        Sum(a.Errors, b.Errors),
        Sum(a.Permits, b.Permits));

    /// <summary>Returns what was added since an earlier count; 0 when the count is less.</summary>
    public static UsageCounts operator -(UsageCounts a, UsageCounts b) => new(
        Math.Max(0, a.Allowed - b.Allowed),
        Math.Max(0, a.Refused - b.Refused),
        Math.Max(0, a.ShadowRefused - b.ShadowRefused),
        Math.Max(0, a.Errors - b.Errors),
        Math.Max(0, a.Permits - b.Permits));

    private static long Sum(long a, long b) => a > long.MaxValue - b ? long.MaxValue : a + b;
}
