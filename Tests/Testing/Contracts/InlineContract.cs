using Throttle.Core.Buckets;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;

namespace Throttle.Testing;

/// <summary>What inline limits must do, in one process or in a cluster: same cases, same answers.</summary>
public abstract class InlineContract
{
    private const long Second = TimeSpan.TicksPerSecond;
    private static readonly LimiterSpec TenASecond = new TokenBucketSpec(20, new Rate(10, Second));

    /// <summary>One spec of each algorithm with a limit of 8, but for those that have another by nature.</summary>
    public static TheoryData<string> Algorithms() => [.. Each.Keys];

    private static Dictionary<string, LimiterSpec> Each { get; } = new LimiterSpec[]
    {
        new TokenBucketSpec(8, new Rate(8, 60 * Second)),
        new GcraSpec(new Rate(8, 60 * Second), 8),
        new LeakyBucketSpec(8, new Rate(8, 60 * Second)),
        new FixedWindowSpec(8, 60 * Second),
        new SlidingWindowSpec(8, 60 * Second),
        new SlidingLogSpec(8, 60 * Second),
        new ConcurrencySpec(8, 60 * Second),
        new SpacingSpec(60 * Second, 0),
        new QueueSpec(8, new Rate(1, 60 * Second)),
    }.ToDictionary(s => s.Algorithm, StringComparer.Ordinal);

    /// <summary>Starts limits with nothing used.</summary>
    protected abstract Task<InlineHarness> StartAsync();

    [Fact]
    public async Task Take_UpToTheLimit_ThenRefusesWithExactWait()
    {
        await using var engine = await StartAsync();
        for (var left = 19; left >= 0; left--)
        {
            var allowed = await AskAsync(engine, TenASecond, 1);
            Assert.True(allowed.IsAllowed);
            Assert.Equal((20, left), (allowed.Limit, allowed.Remaining));
        }

        var refused = await AskAsync(engine, TenASecond, 1);

        Assert.False(refused.IsAllowed);
        Assert.Equal(Second / 10, refused.RetryAfterTicks);
        Assert.Equal(2 * Second, refused.ResetAfterTicks);
        await engine.AdvanceAsync(TimeSpan.FromTicks(refused.RetryAfterTicks - 1));
        Assert.False((await AskAsync(engine, TenASecond, 1)).IsAllowed);
        await engine.AdvanceAsync(TimeSpan.FromTicks(1));
        Assert.True((await AskAsync(engine, TenASecond, 1)).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task Take_NoPermits_AsksAndTakesNothing(string algorithm)
    {
        await using var engine = await StartAsync();
        var limit = Each[algorithm];
        var fresh = await AskAsync(engine, limit, 0);
        var taken = await AskAsync(engine, limit, fresh.Limit);

        var asked = await AskAsync(engine, limit, 0);

        Assert.Equal(fresh.Limit, fresh.Remaining);
        Assert.True(taken.IsAllowed);
        Assert.Equal((true, 0L), (asked.IsAllowed, asked.Remaining));
        Assert.Equal(asked, await AskAsync(engine, limit, 0));
    }

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task Drain_Refused_EmptiesTheBucket(string algorithm)
    {
        await using var engine = await StartAsync();
        var limit = Each[algorithm];

        var drained = await AskAsync(engine, limit, 9, InlineAction.Drain);

        Assert.False(drained.IsAllowed);
        Assert.True(drained.NeverFits);
        Assert.Equal(0, drained.Remaining);
        Assert.False((await AskAsync(engine, limit, 1)).IsAllowed);
    }

    [Fact]
    public async Task Drain_Allowed_TakesWhatWasAskedAndNoMore()
    {
        await using var engine = await StartAsync();

        var allowed = await AskAsync(engine, TenASecond, 15, InlineAction.Drain);
        var refused = await AskAsync(engine, TenASecond, 6, InlineAction.Drain);

        Assert.Equal((true, 5L), (allowed.IsAllowed, allowed.Remaining));
        Assert.Equal((false, 0L), (refused.IsAllowed, refused.Remaining));
        Assert.Equal(6 * Second / 10, refused.RetryAfterTicks);
        Assert.Equal(2 * Second, refused.ResetAfterTicks);
    }

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task GiveBack_AnyNumber_NeverMakesMoreThanANewBucketHolds(string algorithm)
    {
        await using var engine = await StartAsync();
        var limit = Each[algorithm];
        var fresh = await AskAsync(engine, limit, 0);
        await AskAsync(engine, limit, fresh.Limit);

        var one = await AskAsync(engine, limit, 1, InlineAction.GiveBack);
        var most = await AskAsync(engine, limit, Limits.MaxPermits, InlineAction.GiveBack);
        var again = await AskAsync(engine, limit, 3, InlineAction.GiveBack);

        Assert.Equal(1, one.Remaining);
        Assert.Equal(fresh.Limit, most.Remaining);
        Assert.Equal((true, fresh.Limit, fresh.Limit), (again.IsAllowed, again.Limit, again.Remaining));
        Assert.True((await AskAsync(engine, limit, fresh.Limit)).IsAllowed);
        Assert.False((await AskAsync(engine, limit, 1)).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task Reset_UsedBucket_IsNewAndThenTakes(string algorithm)
    {
        await using var engine = await StartAsync();
        var limit = Each[algorithm];
        var fresh = await AskAsync(engine, limit, 0);
        await AskAsync(engine, limit, fresh.Limit);

        var reset = await AskAsync(engine, limit, 1, InlineAction.Reset);
        var asked = await AskAsync(engine, limit, 0, InlineAction.Reset);

        Assert.Equal((true, fresh.Limit - 1), (reset.IsAllowed, reset.Remaining));
        Assert.Equal((true, fresh.Limit, fresh.Limit), (asked.IsAllowed, asked.Limit, asked.Remaining));
    }

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task Look_UsedBucket_IsAnsweredUnderItsLimitAndUnchanged(string algorithm)
    {
        await using var engine = await StartAsync();
        var limit = Each[algorithm];
        var taken = await AskAsync(engine, limit, 1);

        var looked = await AskAsync(engine, null, 0, InlineAction.Look);

        Assert.Equal((taken.Limit, taken.Remaining), Show(looked));
        Assert.True(looked.ResetAfterTicks > 0);
        Assert.Equal(looked, await AskAsync(engine, null, 0, InlineAction.Look));
        Assert.Equal(looked.Remaining, (await AskAsync(engine, limit, 0)).Remaining);
    }

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task Forget_UsedBucket_AnswersWhatItWasAndMakesItNew(string algorithm)
    {
        await using var engine = await StartAsync();
        var limit = Each[algorithm];
        var fresh = await AskAsync(engine, limit, 0);
        await AskAsync(engine, limit, fresh.Limit);

        var forgotten = await AskAsync(engine, null, 0, InlineAction.Forget);
        var again = await AskAsync(engine, null, 0, InlineAction.Forget);

        Assert.Equal((fresh.Limit, 0), Show(forgotten));
        Assert.True(forgotten.ResetAfterTicks > 0);
        Assert.Equal(0, again.ResetAfterTicks);
        Assert.Equal(fresh, await AskAsync(engine, limit, 0));
    }

    [Theory]
    [InlineData(InlineAction.Look)]
    [InlineData(InlineAction.Forget)]
    public async Task LookAndForget_BucketThatWasNever_OwesNothing(InlineAction action)
    {
        await using var engine = await StartAsync();

        var answer = await AskAsync(engine, null, 0, action);

        Assert.Equal(InlineCall.NoBucket, answer);
        Assert.Equal((false, 0L, 0L), (answer.IsAllowed, answer.Limit, answer.ResetAfterTicks));
        Assert.Equal(19, (await AskAsync(engine, TenASecond, 1)).Remaining);
    }

    [Theory]
    [InlineData(1.4999999, 1)]
    [InlineData(1.5, 0)]
    public async Task Look_AroundTheInstantItIsFull_SaysWhatIsLeftUntilThen(double seconds, long ticks)
    {
        await using var engine = await StartAsync();
        await AskAsync(engine, TenASecond, 15);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(seconds));

        Assert.Equal(ticks, (await AskAsync(engine, null, 0, InlineAction.Look)).ResetAfterTicks);
    }

    [Fact]
    public async Task AskEach_WithAndWithoutLimits_IsAnsweredInOrder()
    {
        await using var engine = await StartAsync();

        var answers = await engine.Limits.AskEachAsync(
        [
            InlineCall.Look("space", "a"),
            InlineCall.Forget("space", "a"),
            new("space", "a", TenASecond, 15),
            InlineCall.Look("space", "a"),
            InlineCall.Forget("space", "a"),
            InlineCall.Look("space", "a"),
            new("space", "a", TenASecond, 1),
            InlineCall.Look("space", "b"),
        ]);

        Assert.All(answers, a => Assert.Null(a.Error));
        Assert.Equal(
            [0, 0, 15 * Second / 10, 15 * Second / 10, 15 * Second / 10, 0, Second / 10, 0],
            answers.Select(a => a.Value.ResetAfterTicks));
        Assert.Equal([5, 5, 5, 19], new[] { 2, 3, 4, 6 }.Select(i => answers[i].Value.Remaining));
    }

    [Fact]
    public async Task Limit_Equal_IsTheSame()
    {
        await using var engine = await StartAsync();
        await AskAsync(engine, new TokenBucketSpec(20, new Rate(10, Second)), 5);

        Assert.Equal(10, (await AskAsync(engine, new TokenBucketSpec(20, new Rate(10, Second)), 5)).Remaining);
    }

    [Fact]
    public async Task Limit_Changed_KeepsWhatWasUsed()
    {
        await using var engine = await StartAsync();
        await AskAsync(engine, TenASecond, 15);

        Assert.Equal((40, 25), Show(await AskAsync(engine, new TokenBucketSpec(40, new Rate(10, Second)), 0)));
        Assert.Equal((20, 5), Show(await AskAsync(engine, TenASecond, 0)));
        Assert.Equal((10, 0), Show(await AskAsync(engine, new TokenBucketSpec(10, new Rate(10, Second)), 0)));
        Assert.Equal((20, 5), Show(await AskAsync(engine, TenASecond, 0)));
    }

    [Theory]
    [InlineData("redis", 900, true, 0, 0, 60)]
    [InlineData("redis", 1000, false, 0, 6, 60)]
    [InlineData("redis", 100, true, 8, 0, 12)]
    [InlineData("gubernator", 900, true, 9, 0, 6)]
    [InlineData("gubernator", 1000, true, 9, 0, 6)]
    [InlineData("mine", 900, false, 0, 5346, 5400)]
    public async Task Limit_Lowered_AnswersAsTheProtocolsOwnServer(string space, long used, bool isAllowed, long remaining, long retry, long reset)
    {
        await using var engine = await StartAsync();
        await engine.Limits.AskAsync(new(space, "key", PerMinute(1000), used));

        var answer = (await engine.Limits.AskAsync(new(space, "key", PerMinute(10)))).Value;

        Assert.Equal((isAllowed, remaining, retry * Second, reset * Second), (answer.IsAllowed, answer.Remaining, answer.RetryAfterTicks, answer.ResetAfterTicks));

        LimiterSpec PerMinute(long limit) => space == "redis" ? new GcraSpec(new(limit, 60 * Second), limit) : new TokenBucketSpec(limit, new(limit, 60 * Second));
    }

    [Fact]
    public async Task Limit_AlternatedInTheRedisSpace_FollowsOneArrivalTime()
    {
        await using var engine = await StartAsync();
        var random = new Random(5);
        var (now, arrival) = (0L, 0L);
        for (var i = 0; i < 100; i++)
        {
            var (interval, burst, cost) = (random.Next(1, 30) * Second / 10, random.Next(3, 40), random.Next(1, 4));
            var next = Math.Max(now, arrival) + (cost * interval);
            var retry = Math.Max(0, next - (burst * interval) - now);
            arrival = retry == 0 ? next : arrival;

            var answer = (await engine.Limits.AskAsync(new("redis", "key", new GcraSpec(new(1, interval), burst), cost))).Value;

            Assert.Equal((i, retry == 0, retry, arrival - now), (i, answer.IsAllowed, answer.RetryAfterTicks, answer.ResetAfterTicks));
            if (i % 20 == 0)
            {
                now += 7 * Second;
                await engine.AdvanceAsync(TimeSpan.FromSeconds(7));
            }
        }
    }

    [Theory]
    [InlineData(1.4999999, 39)]
    [InlineData(1.5, 40)]
    public async Task Limit_ChangedOnceNothingIsOwed_BeginsFull(double seconds, long remaining)
    {
        await using var engine = await StartAsync();
        await AskAsync(engine, TenASecond, 15);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(seconds));

        var changed = await AskAsync(engine, new TokenBucketSpec(40, new Rate(10, Second)), 0);

        Assert.Equal((40, remaining), Show(changed));
    }

    [Fact]
    public async Task Limit_EachAlgorithmAfterTheOther_SpentStaysSpent()
    {
        await using var engine = await StartAsync();
        await AskAsync(engine, Each["token-bucket"], 8);

        foreach (var limit in Each.Values.Reverse())
        {
            Assert.False((await AskAsync(engine, limit, 1)).IsAllowed, limit.Algorithm);
        }
    }

    [Fact]
    public async Task Bucket_OtherSpaceOrKey_IsAnother()
    {
        await using var engine = await StartAsync();
        await engine.Limits.AskAsync(new("one", "key", TenASecond, 20));

        foreach (var call in new InlineCall[] { new("two", "key", TenASecond), new("one", "", TenASecond), new("one", "key ", TenASecond), new("one", "a/b", TenASecond) })
        {
            Assert.Equal(19, (await engine.Limits.AskAsync(call)).Value.Remaining);
        }
    }

    [Fact]
    public async Task Take_ManyCallersAtOnce_GrantsExactlyTheLimit()
    {
        await using var engine = await StartAsync();
        var admitted = 0;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(i => Task.Run(async () =>
        {
            for (var n = 0; n < 50; n++)
            {
                var call = new InlineCall("space", "shared", new TokenBucketSpec(123, new Rate(123, 3600 * Second)));
                if ((await engine.Limits.AskAsync(call)).Value.IsAllowed)
                {
                    Interlocked.Increment(ref admitted);
                }
            }
        })));

        Assert.Equal(123, admitted);
    }

    [Fact]
    public async Task AskEach_SeveralBuckets_AnswersEachInOrderOnItsOwn()
    {
        await using var engine = await StartAsync();
        var bigger = new TokenBucketSpec(40, new Rate(10, Second));

        var answers = await engine.Limits.AskEachAsync(
        [
            new("space", "a", TenASecond, 15),
            new("space", "b", TenASecond, 21),
            new("space", "a", TenASecond, 6),
            new("space", "a", TenASecond, 6) { Action = InlineAction.Drain },
            new("space", "a", TenASecond, 7) { Action = InlineAction.GiveBack },
            new("space", "a", bigger, 7),
            new("other", "a", TenASecond, 1),
            new("space", "a", bigger, 1) { Action = InlineAction.Reset },
        ]);

        Assert.Equal(
            [(true, 20, 5), (false, 20, 20), (false, 20, 5), (false, 20, 0), (true, 20, 7), (true, 40, 20), (true, 20, 19), (true, 40, 39)],
            answers.Select(a => (a.Value.IsAllowed, a.Value.Limit, a.Value.Remaining)));
        Assert.All(answers, a => Assert.Null(a.Error));
        Assert.Empty(await engine.Limits.AskEachAsync([]));
    }

    [Fact]
    public async Task Ask_PartOutOfRange_ThrowsNamingItAndTakesNothing()
    {
        await using var engine = await StartAsync();
        var good = new InlineCall("space", "key", TenASecond);
        (InlineCall Call, string Name)[] bad =
        [
            (good with { Permits = -1 }, "permits below 0"),
            (good with { Permits = Limits.MaxPermits + 1 }, "permits too large"),
            (good with { Action = (InlineAction)7 }, "no such action"),
            (good with { Limit = null }, "no limit"),
            (InlineCall.Look("space", "key") with { Permits = -1 }, "look at permits below 0"),
            (InlineCall.Forget("space", new('a', 1025)), "forget a long key"),
            (InlineCall.Look("Redis/", "key"), "look in a bad space"),
            (good with { Space = "" }, "no space"),
            (good with { Space = "Redis/" }, "bad space"),
            (good with { Space = new('a', 65) }, "long space"),
            (good with { Key = new('a', 1025) }, "long key"),
            (good with { Key = new('\u20ac', 342) }, "long key of wide characters"),
            (good with { Key = "half \ud83d" }, "half a character"),
            (good with { Limit = new TokenBucketSpec(0, new Rate(10, Second)) }, "no capacity"),
            (good with { Limit = new GcraSpec(new Rate(0, 1), 0) }, "no rate and no burst"),
            (good with { Limit = new FixedWindowSpec(1, 0, CalendarUnit.Day, "Nowhere") }, "no such time zone"),
        ];
        await engine.Limits.AskAsync(good);

        foreach (var (call, name) in bad)
        {
            var alone = await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Limits.AskAsync(call));
            var among = await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Limits.AskEachAsync([good, call]));
            ApprovedMessages.Expect(name, alone.Message);
            Assert.Equal(alone.Message, among.Message);
        }

        Assert.Equal(19, (await engine.Limits.AskAsync(good with { Permits = 0 })).Value.Remaining);
    }

    [Fact]
    public async Task Ask_LongestKey_IsAnswered()
    {
        await using var engine = await StartAsync();

        Assert.Equal(19, (await engine.Limits.AskAsync(new("space", new('a', 1024), TenASecond))).Value.Remaining);
        Assert.Equal(19, (await engine.Limits.AskAsync(new("space", new string('\u20ac', 341) + "a", TenASecond))).Value.Remaining);
    }

    [Fact]
    public async Task Ask_Cancelled_ThrowsAndTakesNothing()
    {
        await using var engine = await StartAsync();
        var call = new InlineCall("space", "key", TenASecond);

        await Assert.ThrowsAsync<OperationCanceledException>(async () => await engine.Limits.AskAsync(call, new(canceled: true)));
        await Assert.ThrowsAsync<OperationCanceledException>(async () => await engine.Limits.AskEachAsync([call], new(canceled: true)));

        Assert.Equal(20, (await engine.Limits.AskAsync(call with { Permits = 0 })).Value.Remaining);
    }

    private static async Task<LimiterDecision> AskAsync(
        InlineHarness engine, LimiterSpec? limit, long permits, InlineAction action = default)
    {
        var call = new InlineCall("space", "key", limit, permits) { Action = action };
        var answer = engine.Limits.TryAsk(call, out var decision) ? new Answer<LimiterDecision>(decision) : await engine.Limits.AskAsync(call);
        Assert.Null(answer.Error);
        return answer.Value;
    }

    private static (long Limit, long Remaining) Show(in LimiterDecision decision) => (decision.Limit, decision.Remaining);
}
