using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Limiters;

public sealed class LockoutContractTests : LimiterContract<LockoutState<TokenBucketState>>
{
    protected override IReadOnlyList<(string Name, ILimiter<LockoutState<TokenBucketState>> Limiter)> Cases { get; } =
    [
        ("5 at 1/s, for a minute", Make(5, new(1, Ticks.PerSecond), 60 * Ticks.PerSecond)),
        ("20 at 1/d, for a tick", Make(20, new(1, Ticks.PerDay), 1)),
        ("1 at 1/us, for 400 days", Make(1, new(1, Limits.MinPeriodTicks), Limits.MaxPeriodTicks)),
        ("2^53 at 2^53/s, for a day", Make(Limits.MaxPermits, new(Limits.MaxPermits, Ticks.PerSecond), Ticks.PerDay)),
    ];

    protected override bool CoversLastPermit => false;

    protected override bool Reserves(ILimiter<LockoutState<TokenBucketState>> limiter) => false;

    protected override long MostAfter(
        OnChange onChange, long before, ILimiter<LockoutState<TokenBucketState>> old, ILimiter<LockoutState<TokenBucketState>> changed) => onChange switch
        {
            _ when before == 0 => 0,
            OnChange.CarryOver => Math.Min(before, changed.Limit),
            OnChange.Proportional => (long)((Int128)before * changed.Limit / old.Limit),
            _ => Math.Min(changed.Limit, before + Math.Max(0, changed.Limit - old.Limit)),
        };

    private static LockoutLimiter<TokenBucketState> Make(long capacity, Rate refill, long lockoutTicks) => new(new TokenBucket(capacity, refill), lockoutTicks);
}
