using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Limiters;

/// <content>What storage may hold of a bucket, and what that covers.</content>
public abstract partial class LimiterContract<TState>
{
    /// <summary>Whether permits that nobody asked for can be counted.</summary>
    protected virtual bool SetsAside => true;

    /// <summary>Whether the grant of the last permit needs no write if that permit was set aside.</summary>
    protected virtual bool CoversLastPermit => true;

    [Theory]
    [LimiterCases]
    public void Covers_TheSameState_IsTrueEverAfter(string caseName) => Check(caseName, (limiter, start) =>
    {
        foreach (var state in SomeStates(limiter, start))
        {
            foreach (var elapsed in Moments(limiter, start))
            {
                var stored = Copy(limiter, state);
                var actual = Copy(limiter, state);
                Assert.True(limiter.IsAtLeastAsStrict(stored, actual, start + elapsed), $"{elapsed} ticks on");

                // A refusal brings the state up to the present, which changes nothing of what it grants.
                limiter.Acquire(ref actual, limiter.Limit, start + elapsed);
                if (!limiter.Peek(stored, limiter.Limit, start + elapsed).IsAllowed)
                {
                    Assert.True(limiter.IsAtLeastAsStrict(stored, actual, start + elapsed), $"refused {elapsed} ticks on");
                    Assert.True(limiter.IsAtLeastAsStrict(stored, actual, Math.Max(0, start - elapsed)), $"refused, and the clock goes back");
                }
            }
        }
    });

    [Theory]
    [LimiterCases]
    public void Covers_StoredBeforeAGrant_IsFalse(string caseName) => Check(caseName, (limiter, start) =>
    {
        foreach (var wait in new[] { 0, Ticks.PerDay })
        {
            foreach (var state in SomeStates(limiter, start))
            {
                var stored = Copy(limiter, state);
                var actual = Copy(limiter, state);
                var isGranted = limiter.Acquire(ref actual, 1, start, wait).IsAllowed;
                Assert.Equal(!isGranted, limiter.IsAtLeastAsStrict(stored, actual, start));
            }
        }
    });

    [Theory]
    [LimiterCases]
    public void TrySetAside_SomePermits_CoversThatManyGrantsAndNoMore(string caseName) => Check(caseName, (limiter, start) =>
    {
        foreach (var aside in Costs(limiter))
        {
            var actual = limiter.Create(start);
            var stored = limiter.Create(start);
            Assert.Equal(SetsAside, limiter.TrySpendAhead(ref stored, aside, start));
            if (!SetsAside)
            {
                continue;
            }

            Assert.Equal(limiter.Limit - aside, limiter.Peek(stored, 0, start).Remaining);
            Assert.True(limiter.IsAtLeastAsStrict(stored, actual, start));
            for (var left = aside; left > 0;)
            {
                var cost = left > 40 ? left - 20 : 1;
                Assert.True(limiter.Acquire(ref actual, cost, start).IsAllowed);
                left -= cost;
                var isCovered = CoversLastPermit || left > 0 || aside < limiter.Limit;
                Assert.True(isCovered == limiter.IsAtLeastAsStrict(stored, actual, start), $"{left} of {aside} left");
            }

            if (limiter.Acquire(ref actual, 1, start, Ticks.PerDay).IsAllowed)
            {
                Assert.False(limiter.IsAtLeastAsStrict(stored, actual, start), $"{aside} set aside, one more granted");
            }
        }
    });

    [Theory]
    [LimiterCases]
    public void TrySetAside_AnyNumber_GivesAStateThatMayBeSaved(string caseName) => Check(caseName, (limiter, start) =>
    {
        foreach (var permits in new[] { 0, 1, limiter.Limit, limiter.Limit + 1, Limits.MaxPermits, long.MaxValue })
        {
            foreach (var state in SomeStates(limiter, start))
            {
                var stored = Copy(limiter, state);
                Assert.Equal(SetsAside, limiter.TrySpendAhead(ref stored, permits, start + 1));
                Assert.Equal(limiter.Save(stored), limiter.Save(Copy(limiter, stored)));
                Assert.True(limiter.IsAtLeastAsStrict(stored, state, start + 1));
                Assert.True(limiter.IsAtLeastAsStrict(Copy(limiter, stored), state, start + 1));
                if (!SetsAside)
                {
                    Assert.Equal(limiter.Save(state), limiter.Save(stored));
                }
            }
        }
    });

    /// <summary>Nothing was spent, and yet what was stored covers nothing any more: all that was set aside has come back.</summary>
    [Theory]
    [LimiterCases]
    public void Covers_SetAsideAndRefilled_IsFalseFromTheNextGrantOn(string caseName) => Check(caseName, (limiter, start) =>
    {
        var stored = limiter.Create(start);
        limiter.TrySpendAhead(ref stored, limiter.Limit, start);
        var due = Ticks.Add(start, limiter.Peek(stored, 0, start).ResetAfterTicks);
        var actual = limiter.Create(start);
        Assert.True(limiter.IsAtLeastAsStrict(stored, actual, Math.Min(due, Ticks.MaxInstant)));
        if (due <= Ticks.MaxInstant)
        {
            limiter.Acquire(ref actual, 1, due);

            Assert.False(limiter.IsAtLeastAsStrict(stored, actual, due));
        }
    });
}
