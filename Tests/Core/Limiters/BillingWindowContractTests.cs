using Throttle.Core.Limiters;

namespace Throttle.Tests.Core.Limiters;

public sealed class BillingWindowContractTests : LimiterContract<BillingWindowState>
{
    protected override IReadOnlyList<(string Name, ILimiter<BillingWindowState> Limiter)> Cases { get; } =
    [
        ("1 from the 1st", new BillingWindow(1, TimeZoneInfo.Utc, new(1, null))),
        ("70 from the 15th in Berlin", new BillingWindow(70, TimeZoneInfo.Utc, new(15, BillingCycle.FindZone("Europe/Berlin")))),
        ("2^53 from the 31st", new BillingWindow(Limits.MaxPermits, BillingCycle.FindZone("America/New_York")!, new(31, null))),
        ("5 without a day", new BillingWindow(5, TimeZoneInfo.Utc, default)),
    ];

    protected override long MemoryTicks => BillingWindow.MemoryTicks;

    protected override long MostAfter(OnChange onChange, long before, ILimiter<BillingWindowState> old, ILimiter<BillingWindowState> changed) =>
        onChange == OnChange.Proportional ? (long)((Int128)before * changed.Limit / old.Limit) : Math.Max(0, changed.Limit - (old.Limit - before));
}
