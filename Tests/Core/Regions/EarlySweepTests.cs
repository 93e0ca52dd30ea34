using Throttle.Core.Budgets;
using Throttle.Core.Regions;

namespace Throttle.Tests.Core.Regions;

public sealed class EarlySweepTests
{
    private const int Page = 1_000;

    private static readonly int Fitting = MemoryBudget.FitCache(int.MaxValue, EarlySweep.BytesOfKey);

    [Fact]
    public void OnChange_CountsOfFreshBuckets_StayWithinTheirShare()
    {
        var count = 0;
        var most = 0;
        var early = new EarlySweep(() => count, () => count = 0);

        for (var added = 0; added < 3 * Fitting; added += Page)
        {
            count += Page;
            most = Math.Max(most, count);
            early.OnChange(Page);
        }

        Assert.InRange(most, Fitting, Fitting + (5 * Page));
    }

    [Fact]
    public void OnChange_CountsThatMustStay_AreSweptEverMoreRarely()
    {
        var count = 0;
        var sweeps = 0;
        var early = new EarlySweep(() => count, () => sweeps++);

        for (; count < 4 * Fitting; count += Page)
        {
            early.OnChange(Page);
        }

        Assert.Equal(2, sweeps);
    }
}
