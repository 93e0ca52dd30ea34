using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Server.Quotas;

/// <summary>The bucket of an enforced rule, from which a quota is paid.</summary>
/// <param name="State">The bucket's answer to a request for nothing.</param>
/// <param name="Price">The permits for one request, 1 or more.</param>
internal readonly record struct QuotaSource(RuleDecision State, long Price)
{
    /// <summary>The requests of a small web page.</summary>
    public const long LeastBurst = 10;

    private const long MostCostlyBurst = 100;

    public (string Rule, string Key) Name => (State.Rule.Id, State.Key);

    public LimiterSpec Limit => State.Rule.Limit;

    /// <summary>Whether the bucket holds less than a second of its rate. Permits are taken once a second, so the rest must be reserved.</summary>
    public bool IsSmall => Limit.Quota.WindowTicks > 0 && Limit.Quota.WindowTicks < Ticks.PerSecond;

    /// <summary>The most permits that can be taken now.</summary>
    public long Permits => IsSmall
        ? (long)Int128.Min(State.Limiter.Remaining + ((Int128)Limit.Quota.Permits * Ticks.PerSecond / Limit.Quota.WindowTicks), Limits.MaxPermits)
        : State.Limiter.Remaining;

    /// <summary>Returns the requests that one of several quotas may hold without having shown a need for them.</summary>
    /// <remarks>Other callers lack these permits, and a lost stream wastes them. So a limit that refills slowly spares fewer.</remarks>
    public long BurstFor(int sharers)
    {
        var share = State.Limiter.Remaining / Price / sharers;
        return Math.Min(share, Math.Max(LeastBurst, Limit.RefillTicks <= TimeSpan.TicksPerMinute ? share / 2 : Math.Min(share / 20, MostCostlyBurst)));
    }
}
