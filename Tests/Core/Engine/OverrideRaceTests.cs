using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>A call that meets a change of the overrides must not keep the old limit for the idle time after it.</summary>
public sealed class OverrideRaceTests
{
    private static readonly Rule TenADay = LimitBy.TokenBucket("api", 1_000, "10/d", "user");
    private readonly VirtualTimeProvider _time = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));

    [Theory]
    [InlineData(false, "1", null, 20)]
    [InlineData(false, "*", null, 20)]
    [InlineData(false, "1", 200, 410)]
    [InlineData(true, "1", null, 20)]
    [InlineData(true, "*", null, 20)]
    [InlineData(true, "1", 200, 410)]
    public void Override_ThatChangesDuringACall_RefillsByTheNewRate(bool hasPlans, string key, int? nextRate, long refilled)
    {
        var rule = hasPlans ? TenADay with { Plans = new("plan", [new("pro", LimitOf(50))]) } : TenADay;
        using var throttle = new LocalThrottle([rule], new() { TimeProvider = _time });
        var overrides = throttle.Rules.Overrides;
        Take(throttle, 999);
        _time.Advance(TimeSpan.FromDays(6));
        overrides.Set(OverrideOf(key, LimitOf(100)));

        OverrideRace.Run(overrides, "api", () => Take(throttle, 1), Change);
        _time.Advance(TimeSpan.FromDays(2.051));

        Assert.Equal(60 + refilled - 1, Take(throttle, 1).Remaining);

        void Change()
        {
            if (nextRate is null)
            {
                overrides.Remove("api", key);
            }
            else
            {
                overrides.Set(OverrideOf(key, LimitOf(nextRate.Value)));
            }
        }
    }

    [Fact]
    public async Task LastChange_DuringChanges_IsNeverAheadOfTheLimit()
    {
        const int Changes = 50_000;
        var overrides = new KeyOverrides();
        var first = OverrideOf("1", TenADay.Limit);
        overrides.Put("api", "1", Dated(1), []);

        var changing = Task.Run(() =>
        {
            for (var date = 2; date <= Changes; date++)
            {
                overrides.Put("api", "1", Dated(date), [Dated(date - 1) with { RemovedAt = date }]);
            }
        });
        for (var reads = 0; reads < 10 * Changes; reads++)
        {
            var changedAt = overrides.LastChange("api", "1", now: 0);
            Assert.InRange(overrides.Get("api", "1", now: 0)!.Until!.Value.UtcTicks - Changes, changedAt, Changes);
        }

        await changing;

        // The end shows which of the overrides a reader has got.
        DatedOverride Dated(long date) => new(first with { Until = Ticks.ToInstant(date + Changes) }, date);
    }

    [Fact]
    public void Block_OfTheFirstCallAfterAnEdit_Holds()
    {
        var rules = new LocalRules([TenADay]);
        LocalThrottle? throttle = null;
        Decision? decision = null;

        // This handler runs before the buckets have heard of the edit, as a call on another thread can.
        rules.Changed += _ => decision = Take(throttle!, 1);
        using (throttle = new(rules, new() { TimeProvider = _time }))
        {
            rules.Overrides.Set(OverrideOf("1", new BlockSpec()));

            rules.Replace([TenADay with { Limit = LimitOf(20) }]);
        }

        Assert.False(decision!.IsAllowed);
    }

    private static LimiterSpec LimitOf(int perDay) => LimitBy.TokenBucket("api", 100 * perDay, $"{perDay}/d", "user").Limit;

    private static KeyOverride OverrideOf(string key, LimiterSpec limit) => new("api", key, limit, EditNote.Program);

    private static Decision Take(LocalThrottle throttle, long cost)
    {
        Assert.True(throttle.TryReserve(new([("user", "1"), ("plan", "free")]) { Cost = cost }, out var decision));
        return decision;
    }
}
