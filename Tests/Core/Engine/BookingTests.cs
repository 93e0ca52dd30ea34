using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

/// <summary>Permits that a bucket promises for a later instant than it needs itself.</summary>
public sealed class BookingTests
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const long Start = 1_000 * Second;

    private static readonly LimiterSpec TwoInTenSeconds = LimitBy.SlidingLog("a", 2, "10s").Limit;

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Acquire_AroundTheLastInstantBeforeABooking_IsAllowedOnlyIfTheBookingStillFits(long offsetTicks, bool isAllowed)
    {
        var bucket = Booked(TwoInTenSeconds, permits: 2, seconds: 60);

        Assert.Equal(isAllowed, bucket.Acquire(1, Start + (50 * Second) + offsetTicks).IsAllowed);
    }

    [Fact]
    public void Pack_Restored_KeepsTheInstants()
    {
        var restored = Bucket.Restore(TwoInTenSeconds, Booked(TwoInTenSeconds, permits: 2, seconds: 60).Pack());

        Assert.True(restored.Acquire(2, Start).IsAllowed);
        Assert.Equal(15 * Second, restored.Acquire(1, Start + (55 * Second)).RetryAfterTicks);
    }

    [Fact]
    public void Save_ReadWithoutTheBookings_CountsTheirPermits()
    {
        var quota = LimitBy.SlidingLog("a", 10, "1d").Limit;
        var bucket = Booked(quota, permits: 3, seconds: 60);

        Assert.Equal(7, Bucket.Restore(quota, bucket.Save()).Peek(0, Start).Remaining);
        Assert.Equal(7, Bucket.Restore(quota, bucket.SaveAhead(0, Start).Bytes).Peek(0, Start).Remaining);
    }

    [Fact]
    public void IsDurable_AfterABookingOrItsReturn_NeedsAWrite()
    {
        var bucket = Booked(TwoInTenSeconds, permits: 1, seconds: 60);
        bucket.ReportStored(bucket.SaveAhead(0, Start));
        Assert.True(bucket.IsStoredClosely(Start));

        bucket.Return(new Grant(1, Start + (60 * Second)), Start);
        Assert.False(bucket.IsStoredClosely(Start));

        Book(bucket, permits: 1, seconds: 60);
        Assert.False(bucket.IsDurable(Start));
    }

    [Fact]
    public void Wait_BehindABooking_IsServedAtItsInstantOrLeavesWithoutATrace()
    {
        var bucket = Booked(TwoInTenSeconds, permits: 2, seconds: 5);
        var leaving = bucket.Wait(2, Start, maxWaitTicks: 60 * Second);
        Assert.True(bucket.Leave(leaving, Start));

        var staying = bucket.Wait(2, Start, maxWaitTicks: 60 * Second);
        bucket.Serve(Start + (15 * Second) - 1);
        Assert.False(staying.Task.IsCompleted);

        bucket.Serve(Start + (15 * Second));
        Assert.True(staying.Task.IsCompleted);
    }

    [Fact]
    public void Bucket_AfterItsBookingsHaveStoppedCounting_IsFresh()
    {
        var bucket = Booked(TwoInTenSeconds, permits: 1, seconds: 60);

        Assert.Equal(70 * Second, bucket.FreshAfter(Start));
        Assert.False(bucket.IsFresh(Start + (70 * Second) - 1));
        Assert.True(bucket.IsFresh(Start + (70 * Second)));
    }

    [Fact]
    public void Reset_WithABooking_ForgetsIt()
    {
        var bucket = Booked(TwoInTenSeconds, permits: 2, seconds: 5);

        Assert.True(bucket.Run(new ResetOp(), Start));
        Assert.True(bucket.IsFresh(Start));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Undo_OfARefundOrAResetThatWasNotStored_BooksAgain(bool isRefund)
    {
        var bucket = Booked(TwoInTenSeconds, permits: 2, seconds: 5);
        IBucketOp<bool>? undo;
        if (isRefund)
        {
            bucket.Run(new RefundOp(new Grant(2, Start + (5 * Second)), Guid.NewGuid(), 1), Start, default, out undo);
        }
        else
        {
            bucket.Run(new ResetOnceOp("reset"), Start, default, out undo);
        }

        Assert.True(bucket.Peek(2, Start).IsAllowed);
        bucket.Run(undo!, Start);

        Assert.Equal(15 * Second, bucket.Peek(1, Start).RetryAfterTicks);
    }

    [Fact]
    public void Withdraw_BelowAReservation_LetsNobodyShareItsInstant()
    {
        var bucket = Bucket.Create(LimitBy.TokenBucket("a", 1, "1/s").Limit, Start);
        var request = new RequestNote(Guid.NewGuid(), Content: 0, Units: 1, 60 * Second, ReturnsAtEnd: false) { Call = 1 };
        bucket.Run(new AcquireOnceOp(request, 1) { IsWithdrawable = true }, Start);
        var first = bucket.Acquire(1, Start, 60 * Second);

        bucket.Run(new WithdrawOp(request.Id, request.Call, WithdrawCause.Refused), Start);

        Assert.Equal((Second, 2 * Second), (first.DelayTicks, bucket.Acquire(1, Start, 60 * Second).DelayTicks));
    }

    [Theory]
    [InlineData(true, -3)]
    [InlineData(true, 3)]
    [InlineData(false, -3)]
    [InlineData(false, 3)]
    public void Refund_WithARoundedInstant_FreesExactlyThatTurn(bool isBooked, long errorTicks)
    {
        var bucket = Bucket.Create(LimitBy.TokenBucket("a", 1, "1/10s").Limit, Start);
        bucket.Acquire(1, Start);
        if (isBooked)
        {
            Book(bucket, permits: 1, seconds: 10);
        }
        else
        {
            bucket.Acquire(1, Start, 60 * Second);
        }

        var refund = bucket.Run(new RefundOp(new Grant(1, Start + (10 * Second) + errorTicks), default, 1) { IsDated = true }, Start);

        Assert.Equal((true, 10 * Second), (refund.IsReturned, bucket.Acquire(1, Start, 60 * Second).DelayTicks));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 7)]
    public void Refund_ThatMayMeanABookingButNamesNone_GivesNothing(bool isDated, int seconds)
    {
        var bucket = Bucket.Create(LimitBy.TokenBucket("a", 1, "1/10s").Limit, Start);
        bucket.Acquire(1, Start);
        Book(bucket, permits: 1, seconds: 10);

        var refund = bucket.Run(new RefundOp(new Grant(1, Start + (seconds * Second)), default, 1) { IsDated = isDated }, Start);

        Assert.Equal((false, false), (refund.IsReturned, bucket.Acquire(1, Start).IsAllowed));
    }

    [Theory]
    [InlineData(7, false)]
    [InlineData(2, true)]
    public void Refund_WithoutAnInstant_PaysAQuotaOnlyIfItCoversItsBookings(long used, bool isReturned)
    {
        var bucket = Bucket.Create(LimitBy.TokenBucket("a", 7, "7/120s").Limit, Start);
        bucket.Acquire(used, Start);
        Book(bucket, permits: 2, seconds: 60);

        var refund = bucket.Run(new RefundOp(new Grant(2, Start), default, 1), Start);

        Assert.Equal((isReturned, isReturned), (refund.IsReturned, bucket.Acquire(2, Start).IsAllowed));
    }

    /// <summary>A restored bucket has no marks of earlier searches, so it plays all bookings.</summary>
    [Theory]
    [InlineData("log")]
    [InlineData("level")]
    [InlineData("window")]
    [InlineData("sliding")]
    public void Book_AfterOtherSearchesAndReturns_AnswersAsARestoredBucket(string kind)
    {
        var limit = kind switch
        {
            "log" => LimitBy.SlidingLog("a", 5, "3s").Limit,
            "level" => LimitBy.TokenBucket("a", 4, "2/s").Limit,
            "window" => LimitBy.FixedWindow("a", 5, "3s").Limit,
            _ => LimitBy.SlidingWindow("a", 5, "3s").Limit,
        };
        var random = new Random(1);
        var bucket = Bucket.Create(limit, Start);
        var granted = new List<Grant>();
        var now = Start;
        for (var step = 0; step < 3_000; step++)
        {
            now += random.Next(4) == 0 ? random.Next(8) * Second / 2 : 0;
            var op = BookingOf(random.Next(1, 3), random.Next(2) * random.Next(60) * Second / 2, maxWaitTicks: 40 * Second);
            var expected = Bucket.Restore(limit, bucket.Pack()).Run(op, now).Decision;

            var decision = bucket.Run(op, now).Decision;

            Assert.Equal((step, expected.Grant, expected.RetryAfterTicks), (step, decision.Grant, decision.RetryAfterTicks));
            granted.Add(decision.Grant);
            if (random.Next(3) == 0)
            {
                var place = Math.Max(0, granted.Count - 1 - random.Next(4));
                bucket.Return(granted[place], now);
                granted.RemoveAt(place);
            }
        }
    }

    /// <summary>A peek must not move a key to its caller's plan or share, so it looks at a copy.</summary>
    [Theory]
    [InlineData("members")]
    [InlineData("levels")]
    [InlineData("logs")]
    [InlineData("windows")]
    [InlineData("algorithms")]
    [InlineData("quota")]
    public void Peek_ByAnotherCallerThanTheLast_AnswersAsItsRequest(string kind)
    {
        var limits = LimitsOfTwoCallers(kind);
        var random = new Random(2);
        var bucket = Bucket.Create(limits[0], Start);
        var now = Start;
        for (var step = 0; step < 2_000; step++)
        {
            now += random.Next(4) * Second / 2;
            var limit = limits[random.Next(2)];
            var permits = random.Next(1, 4);
            var peeked = KeyLimit.AsSeenBy(caller: null, bucket, limit, OnChange.CarryOver, now).Peek(permits, now);

            bucket = KeyLimit.Follow(bucket, limit, OnChange.CarryOver, now);
            var decision = bucket.Acquire(permits, now);

            Assert.Equal((step, decision.IsAllowed, decision.RetryAfterTicks), (step, peeked.IsAllowed, peeked.RetryAfterTicks));
            bucket.Run(BookingOf(random.Next(1, 3), random.Next(1, 20) * Second / 2, maxWaitTicks: 10 * Second), now);
        }
    }

    [Fact]
    public void Peek_UnderAnotherPlanWhileClientsHoldPermits_AnswersAsItsRequest()
    {
        var other = LimitBy.TokenBucket("a", 100, "200/s").Limit;
        var bucket = Bucket.Create(LimitBy.TokenBucket("a", 100, "1000/s").Limit, Start);
        Assert.True(bucket.Run(new PrefetchOp(1, 0, 0, 10), Start).Decision.Grant.Permits > 0);
        Book(bucket, permits: 1, seconds: 60);

        var peeked = KeyLimit.AsSeenBy(caller: null, bucket, other, OnChange.CarryOver, Start).Peek(100, Start);

        var decision = KeyLimit.Follow(bucket, other, OnChange.CarryOver, Start).Acquire(100, Start);
        Assert.Equal((false, decision.RetryAfterTicks), (peeked.IsAllowed, peeked.RetryAfterTicks));
    }

    [Fact]
    public void Leave_FromTheFrontOfALongLine_MovesEverybodyUp()
    {
        var bucket = Bucket.Create(LimitBy.SlidingLog("a", 1, "1s").Limit, Start);
        bucket.Acquire(1, Start);
        var waiters = Enumerable.Range(0, 500).Select(_ => bucket.Wait(1, Start, 3_600 * Second)).ToArray();

        Array.ForEach(waiters[..200], waiter => bucket.Leave(waiter, Start));

        Assert.Equal(Enumerable.Range(1, 300).Select(turn => Start + (turn * Second)), waiters[200..].Select(waiter => waiter.DueAt));
        Assert.Equal(301 * Second, bucket.Peek(1, Start, 3_600 * Second).DelayTicks);
    }

    private static LimiterSpec[] LimitsOfTwoCallers(string kind)
    {
        var shared = (FairShareSpec)LimitBy.FairShare("a", "3/s", 6, "user").Limit;
        return kind switch
        {
            "members" => [shared.For("ann"), shared.For("bob")],
            "levels" => [LimitBy.TokenBucket("a", 4, "3/s").Limit, LimitBy.TokenBucket("a", 6, "4/s").Limit],
            "logs" => [LimitBy.SlidingLog("a", 9, "3s").Limit, LimitBy.SlidingLog("a", 12, "3s").Limit],
            "windows" => [LimitBy.FixedWindow("a", 9, "3s").Limit, LimitBy.FixedWindow("a", 12, "3s").Limit],
            "algorithms" => [LimitBy.TokenBucket("a", 4, "3/s").Limit, LimitBy.SlidingLog("a", 12, "3s").Limit],
            _ => [LimitBy.TokenBucket("a", 4, "3/s").Limit, LimitBy.FixedWindow("a", 400, "2m").Limit],
        };
    }

    private static AcquireOnceOp BookingOf(long permits, long notBeforeTicks, long maxWaitTicks)
    {
        var unremembered = new RequestNote(Guid.NewGuid(), Content: 0, Units: 0, Second, ReturnsAtEnd: false);
        return new(unremembered, permits, maxWaitTicks) { NotBeforeTicks = notBeforeTicks };
    }

    private static Bucket Booked(LimiterSpec limit, long permits, int seconds)
    {
        var bucket = Bucket.Create(limit, Start);
        Book(bucket, permits, seconds);
        return bucket;
    }

    private static void Book(Bucket bucket, long permits, int seconds)
    {
        var op = BookingOf(permits, seconds * Second, seconds * Second);

        Assert.Equal(seconds * Second, bucket.Run(op, Start).Decision.DelayTicks);
    }
}
