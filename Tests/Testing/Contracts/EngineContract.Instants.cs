using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Edits and overrides count from their instants, whenever the key is touched.</content>
public abstract partial class EngineContract
{
    private static readonly Rule TenADay = LimitBy.TokenBucket("api", 1_000, "10/d", "user");
    private static readonly Rule HundredADay = LimitBy.TokenBucket("api", 10_000, "100/d", "user");

    [Theory]
    [InlineData("edit", false)]
    [InlineData("edit", true)]
    [InlineData("1", false)]
    [InlineData("1", true)]
    [InlineData("*", false)]
    public async Task FasterRate_ThatCameAndWentWhileTheKeyWasIdle_CountsForThatTime(string change, bool isLookedAt)
    {
        await using var engine = await StartAsync(TenADay);
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 1_000);

        await PassAsync(days: 1);
        await (change == "edit" ? engine.Rules.ReplaceAsync([HundredADay]).AsTask() : OverrideAsync(engine, change, HundredADay.Limit));
        await PassAsync(days: 1);
        await PassAsync(days: 2);
        await (change == "edit" ? engine.Rules.ReplaceAsync([TenADay]).AsTask() : EndOverrideAsync(engine, change));
        await PassAsync(days: 2.05);

        Assert.Equal(10 + 300 + 20 - 1, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);

        async Task PassAsync(double days)
        {
            await engine.AdvanceAsync(TimeSpan.FromDays(days));
            if (isLookedAt)
            {
                await engine.Throttle.InspectAsync("api", "1");
            }
        }
    }

    [Fact]
    public async Task Override_ThatEndsByItselfAfterAnEdit_CountsUntilItsEnd()
    {
        await using var engine = await StartAsync(TenADay);
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 1_000);

        await OverrideAsync(engine, "1", HundredADay.Limit, engine.Now.AddDays(3));
        await engine.AdvanceAsync(TimeSpan.FromDays(1));
        await engine.Rules.ReplaceAsync([LimitBy.TokenBucket("api", 500, "5/d", "user")]);
        await engine.AdvanceAsync(TimeSpan.FromDays(6.5));

        Assert.Equal(300 + 22 - 1, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Theory]
    [InlineData("1000/m", true)]
    [InlineData("1000/m", false)]
    [InlineData("1000/h", true)]
    [InlineData("1000/h", false)]
    public async Task SlowerRate_KeepsABucketThatTheOldRateWouldHaveFilled(string rate, bool isEdit)
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 1_000, rate, "user"));
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 1_000);

        await (isEdit ? engine.Rules.ReplaceAsync([TenADay]).AsTask() : OverrideAsync(engine, "1", TenADay.Limit));
        await engine.AdvanceAsync(TimeSpan.FromDays(2.05));

        Assert.Equal(19, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }
}
