using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public sealed class IdBudgetTests
{
    private readonly VirtualTimeProvider _time = new(new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Count_OfOneThrottle_FollowsItsIdsAtOnce(bool hasPlans)
    {
        var rule = LimitBy.FixedWindow("api", 100, "1d", "user");
        rule = hasPlans ? rule with { Plans = new("plan", [new("gold", rule.Limit)]) } : rule;
        await using var throttle = new LocalThrottle([rule], new() { TimeProvider = _time });
        await using var other = new LocalThrottle([rule], new() { TimeProvider = _time });
        foreach (var (user, minutes) in new[] { ("ann", 5), ("ann", 60), ("bob", 60), ("eve", 60) })
        {
            await throttle.AcquireAsync(new([("user", user)]) { Id = new($"{minutes}") { Lifetime = TimeSpan.FromMinutes(minutes) } });
        }

        Assert.Equal((4, 0), (throttle.Buckets.IdCount, other.Buckets.IdCount));
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(3, throttle.Buckets.IdCount);
        await throttle.ResetAsync("api", "bob");
        await throttle.Rules.ReplaceAsync([LimitBy.SlidingLog("api", 100, "1d", "user") with { Plans = rule.Plans }]);
        Assert.Equal(2, throttle.Buckets.IdCount);
        await throttle.Rules.PurgeAsync("api");
        Assert.Equal(0, throttle.Buckets.IdCount);
    }

    [Fact]
    public void AcquireOnce_WhenTheBudgetIsFull_AnswersOnlyKnownIds()
    {
        var (budget, counted, bucket) = (new IdBudget(max: 1), 0, Bucket.Create(new CreditsSpec(100, 100), 0));
        OnceOutcome Ask(int id)
        {
            var op = new AcquireOnceOp(new(new(id, 0, 0, new byte[8]), 0, 1, Ticks.PerSecond, false), 1);
            var answer = bucket.Run(op, 0, new(budget.IsFull), out _);
            budget.Update(ref counted, bucket.Ids);
            return answer.Outcome;
        }

        Assert.Equal([OnceOutcome.New, OnceOutcome.NoRoom, OnceOutcome.Repeated], [Ask(1), Ask(2), Ask(1)]);
        Assert.Equal(99, bucket.Peek(0, 0).Remaining);
    }
}
