using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>Requests change their cost in a bucket for which other callers wait.</summary>
public sealed class SettlementsUnderWaitersTests
{
    private const long Second = Ticks.PerSecond;
    private const long Capacity = 10;
    private static readonly long Start = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).UtcTicks;

    private static readonly Dictionary<string, LimiterSpec> TenASecond = new()
    {
        ["token bucket"] = LimitBy.TokenBucket("any", Capacity, "10/s").Limit,
        ["faster bandwidth"] = new TokenBucketSpec([new(Capacity, Rate.Parse("10/s")), new(Capacity, Rate.Parse("1000/s"))]),
        ["larger bandwidth"] = new TokenBucketSpec([new(Capacity, Rate.Parse("10/s")), new(100_000, Rate.Parse("100000/d"))]),
        ["gcra"] = LimitBy.Gcra("any", "10/s", Capacity).Limit,
        ["leaky bucket"] = LimitBy.LeakyBucket("any", Capacity, "10/s").Limit,
    };

    private Bucket _bucket = null!;
    private bool _hasOtherRules;

    public static TheoryData<string> Limits => [.. TenASecond.Keys];

    public static TheoryData<string, bool> LimitsAndRules() => Combinations.Of(TenASecond.Keys, false, true);

    public static TheoryData<string, string> LimitsAndWays() => Combinations.Of(TenASecond.Keys, "settlement", "refund", "region");

    [Theory]
    [MemberData(nameof(LimitsAndWays))]
    public void Return_NobodyTakesIt_LetsNobodyGoBesideTheWaiter(string name, string way)
    {
        _bucket = Bucket.Create(TenASecond[name], Start);
        var hold = Hold(Capacity, Start);
        var waiter = _bucket.Wait(Capacity, Start, Second);

        GiveBack(way, hold, 9, Start + (Second / 2));

        _bucket.Serve(Start + Second - 1);
        Assert.False(waiter.Task.IsCompleted);
        _bucket.Serve(Start + Second);
        Assert.True(waiter.Task.IsCompletedSuccessfully);
        Assert.Equal(Second / 10, _bucket.Acquire(1, Start + Second).RetryAfterTicks);
    }

    [Theory]
    [MemberData(nameof(LimitsAndWays))]
    public void Return_ThatTheWaitersDoNotNeed_ServesANewcomerAtOnce(string name, string way)
    {
        _bucket = Bucket.Create(TenASecond[name], Start);
        var hold = Hold(Capacity, Start);
        Hold(Capacity, Start);
        Hold(Capacity, Start);

        GiveBack(way, hold, 9, Start);

        Assert.True(_bucket.Acquire(9, Start).IsAllowed);
        Assert.False(_bucket.Acquire(1, Start).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(LimitsAndRules))]
    public void Hold_ThatFailsAfterSomeWork_GivesItsPermitsToANewcomer(string name, bool hasOtherRules)
    {
        _bucket = Bucket.Create(TenASecond[name], Start);
        _hasOtherRules = hasOtherRules;
        var holds = Enumerable.Range(0, 30).Select(_ => Hold(1, Start)).ToList();

        GiveBack("settlement", holds[0], 1, Start + Second);

        Assert.True(_bucket.Acquire(1, Start + Second).IsAllowed);
        Assert.False(_bucket.Acquire(1, Start + Second).IsAllowed);
    }

    [Fact]
    public void Waiter_ThatHasMovedUpAndLeavesAfterAReturn_FreesItsInstant()
    {
        _bucket = Bucket.Create(TenASecond["token bucket"], Start);
        var hold = Hold(Capacity, Start);
        var first = _bucket.Wait(Capacity, Start, 2 * Second);
        var second = _bucket.Wait(Capacity, Start, 2 * Second);
        _bucket.Leave(first, Start);
        GiveBack("settlement", hold, 1, Start);

        _bucket.Leave(second, Start);

        Assert.True(_bucket.Acquire(Capacity, Start + Second).IsAllowed);
    }

    [Fact]
    public void Refund_ThatCannotBeStored_LeavesTheWaitersAndTheLevelAsTheyWere()
    {
        _bucket = Bucket.Create(TenASecond["token bucket"], Start);
        var hold = Hold(Capacity, Start);
        Hold(Capacity, Start);

        _bucket.Run(RefundOf(hold, 4), Start, default, out var undo);
        _bucket.Run(undo!, Start);

        Assert.Equal(Second + (Second / 10), _bucket.Acquire(1, Start, Ticks.Never).DelayTicks);
    }

    [Fact]
    public void Refund_OfAHoldThatHasWaitedAndThatCannotBeStored_LeavesTheLevelAsItWas()
    {
        _bucket = Bucket.Create(TenASecond["token bucket"], Start);
        Hold(Capacity, Start);
        var hold = Hold(Capacity, Start);
        Hold(Capacity, Start);

        _bucket.Run(RefundOf(hold, Capacity), hold.At, default, out var undo);
        _bucket.Run(undo!, hold.At);

        Assert.Equal(Second + (Second / 10), _bucket.Acquire(1, hold.At, Ticks.Never).DelayTicks);
    }

    [Fact]
    public void Settlement_InAWindow_LetsWaitersFillTheNextOne()
    {
        _bucket = Bucket.Create(LimitBy.FixedWindow("any", Capacity, "1s").Limit, Start);
        _hasOtherRules = true;
        var hold = Hold(Capacity, Start);
        Hold(5, Start);

        GiveBack("settlement", hold, 4, Start);

        Assert.Equal(Start + Second, Hold(5, Start).At);
    }

    [Fact]
    public void Settlement_AboveItsEstimate_RunsIntoDebtHoweverManyWait()
    {
        _bucket = Bucket.Create(new TokenBucketSpec(Capacity, Rate.Parse("10/s")) { Debt = Capacity }, Start);
        var hold = Hold(Capacity, Start);
        Hold(Capacity, Start);
        Hold(Capacity, Start);

        var settled = _bucket.Run(new SettleOp(hold.Id, 25), Start);

        Assert.Equal(new Settlement(20, 5, IsLate: false), settled.Settlement);
        Assert.Equal(4 * Second, _bucket.Acquire(Capacity, Start, Ticks.Never).DelayTicks);
    }

    [Fact]
    public void Return_AfterAPause_LetsNobodyGoBesideTheWaiter()
    {
        _bucket = Bucket.Create(TenASecond["token bucket"], Start);
        var hold = Hold(Capacity, Start);
        _bucket.Run(new PauseOp(Second, Second / 10), Start);
        Hold(1, Start + Second);
        var last = Hold(Capacity, Start + Second);

        GiveBack("settlement", hold, 9, Start + Second);

        Assert.Equal(Start + Second + (Second / 10), last.At);
        Assert.Equal(last.At + Second, Hold(Capacity, Start + Second).At);
    }

    [Theory]
    [MemberData(nameof(LimitsAndRules))]
    public void Backlog_OfHoldsThatCostAFifthOfTheirEstimate_UsesTheRate(string name, bool hasOtherRules)
    {
        const long Seconds = 300;
        _bucket = Bucket.Create(TenASecond[name], Start);
        _hasOtherRules = hasOtherRules;
        var running = new PriorityQueue<Held, long>();
        for (var caller = 0; caller < 50; caller++)
        {
            var first = Hold(5, Start);
            running.Enqueue(first, first.At + (Second / 100));
        }

        var used = 0;
        while (running.TryDequeue(out var hold, out var now) && now < Start + (Seconds * Second))
        {
            GiveBack("settlement", hold, 4, now);
            used++;
            var next = Hold(5, now);
            running.Enqueue(next, next.At + (Second / 100));
        }

        Assert.InRange(used, 9 * Seconds, Capacity + (10 * Seconds));
    }

    /// <summary>The model is a plain token bucket, which counts each call when it goes, and each return when it comes.</summary>
    [Theory]
    [MemberData(nameof(Limits))]
    public void Returns_InAnyOrder_NeverOverdrawAPlainBucket(string name)
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var level = Capacity * Second;
            var last = Start;
            foreach (var (at, permits) in Play(name, new(seed)).OrderBy(change => change.At))
            {
                level = Math.Min(Capacity * Second, level + (10 * (at - last)));
                level = Math.Min(Capacity * Second, level + (permits * Second));
                last = at;
                Assert.True(level >= 0, $"Seed {seed} overdraws the bucket after {at - Start} ticks.");
            }
        }
    }

    private static RefundOp RefundOf(Held hold, long permits) =>
        new(new(permits, hold.At), Guid.NewGuid(), RequestNote.NextCall()) { Request = hold.Id };

    private List<(long At, long Permits)> Play(string name, Random random)
    {
        _bucket = Bucket.Create(TenASecond[name], Start);
        List<(long At, long Permits)> changes = [];
        List<Held> holds = [];
        List<(BucketWaiter Waiter, long Permits)> waiters = [];
        var now = Start;
        for (var step = 0; step < 80; step++)
        {
            now += random.NextInt64(1, Second / 4);
            var permits = random.NextInt64(1, Capacity + 1);
            switch (random.Next(6))
            {
                case 0 or 1:
                    holds.Add(Hold(permits, now));
                    break;
                case 2:
                    waiters.Add((_bucket.Wait(permits, now, Ticks.Never), permits));
                    break;
                case 3 when waiters.Count > 0:
                    _bucket.Leave(waiters[random.Next(waiters.Count)].Waiter, now);
                    break;
                case 4 or 5 when holds.Count > 0:
                    var hold = holds[random.Next(Math.Min(3, holds.Count))];
                    var back = Math.Min(permits, hold.Permits);
                    holds.Remove(hold);
                    GiveBack(random.Next(2) == 0 ? "settlement" : "refund", hold, back, now);
                    changes.Add((hold.At, hold.At > now ? back - hold.Permits : -hold.Permits));
                    changes.Add((now, hold.At > now ? 0 : back));
                    break;
            }
        }

        _bucket.Serve(now + (1000 * Second));
        changes.AddRange(holds.Select(hold => (hold.At, -hold.Permits)));
        changes.AddRange(waiters.Where(one => !one.Waiter.Task.IsCanceled).Select(one => (one.Waiter.DueAt, -one.Permits)));
        return changes;
    }

    private Held Hold(long permits, long now)
    {
        var note = new RequestNote(Guid.NewGuid(), Content: 1, permits, 300 * Second, false) { IsHold = true };
        var op = new AcquireOnceOp(note, permits, 3600 * Second) { NotBeforeTicks = _hasOtherRules ? 0 : null };
        var decision = _bucket.Run(op, now).Decision;
        Assert.True(decision.IsAllowed);
        return new(note.Id, now + decision.DelayTicks, permits);
    }

    private void GiveBack(string way, Held hold, long permits, long now)
    {
        switch (way)
        {
            case "settlement":
                Assert.Equal(permits, _bucket.Run(new SettleOp(hold.Id, hold.Permits - permits), now).Returned);
                break;
            case "refund":
                Assert.Equal(permits, _bucket.Run(RefundOf(hold, permits), now).Permits);
                break;
            default:
                _bucket.Run(new ChargeOp(-permits), now);
                break;
        }
    }

    private sealed record Held(Guid Id, long At, long Permits);
}
