using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core;

/// <content>Creates decisions that no bucket has made.</content>
public sealed partial class Decision
{
    private const string FakeRule = "test";
    private const long FakeLimit = 100;

    /// <summary>Creates a decision that allows a request, for a mock or a fake. It holds no permits.</summary>
    /// <param name="remaining">The permits left, 0 to the limit; null for one less than the limit.</param>
    /// <param name="limit">The limit, 1 or more; null for 100, or for <paramref name="remaining"/> if that is more.</param>
    /// <param name="rule">The id of the decisive rule.</param>
    public static Decision Allowed(long? remaining = null, long? limit = null, string rule = FakeRule)
    {
        var most = limit ?? Math.Max(FakeLimit, remaining ?? 0);
        var (decisive, left) = (RuleOf(rule, most), remaining ?? most - 1);
        ArgumentOutOfRangeException.ThrowIfNegative(left, nameof(remaining));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(left, most, nameof(remaining));
        return Now(new(decisive, "", LimiterDecision.Allowed(most, left, 0, 0, default)));
    }

    /// <summary>Creates a decision that refuses a request, for a mock or a fake.</summary>
    /// <param name="retryAfter">The time until a retry makes sense, above zero.</param>
    /// <param name="limit">The limit, 1 or more.</param>
    /// <param name="rule">The id of the decisive rule.</param>
    public static Decision Refused(TimeSpan retryAfter, long limit = FakeLimit, string rule = FakeRule)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(retryAfter, TimeSpan.Zero);
        return Now(new(RuleOf(rule, limit), "", LimiterDecision.Refused(limit, 0, retryAfter.Ticks, retryAfter.Ticks)));
    }

    /// <summary>Creates the decision of an outage, which has an <see cref="Error"/>, for a mock or a fake.</summary>
    /// <param name="isAllowed">Whether the rule fails open.</param>
    /// <param name="reason">The reason why the rule could not be asked.</param>
    /// <param name="rule">The id of the decisive rule.</param>
    public static Decision Failed(bool isAllowed, FailureReason reason = FailureReason.OwnerUnreachable, string rule = FakeRule) =>
        Now(new(RuleOf(rule, FakeLimit) with { OnError = isAllowed ? OnError.Allow : OnError.Deny }, "", Failure.Of(reason)));

    /// <summary>Creates the decision of one rule, at the time of the system clock.</summary>
    internal static Decision Now(in RuleDecision answer) => new(answer, TimeProvider.System.GetUtcNow().UtcTicks);

    private static Rule RuleOf(string rule, long limit)
    {
        ArgumentException.ThrowIfNullOrEmpty(rule);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        return LimitBy.FixedWindow(rule, limit, TimeSpan.FromMinutes(1));
    }
}
