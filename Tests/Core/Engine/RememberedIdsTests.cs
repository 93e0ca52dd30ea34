using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>A bucket that remembers requests by their ids, through storage and changes.</summary>
public sealed class RememberedIdsTests
{
    private const long Now = 1_000 * Ticks.PerSecond;
    private static readonly LimiterSpec Daily = new FixedWindowSpec(1_000_000, Ticks.PerDay);

    [Fact]
    public void Restore_AfterACrash_StillKnowsWhatWasGrantedAndSettled()
    {
        var bucket = Bucket.Create(Daily, Now);
        Acquire(bucket, 1, 100);
        Acquire(bucket, 2, 200);
        bucket.Run(new SettleOp(IdOf(2), Units: 150), Now);

        var restored = Bucket.Restore(Daily, bucket.SaveAhead(0, Now).Bytes);

        Assert.Equal((OnceOutcome.Repeated, 999_750), Acquire(restored, 1, 100));
        Assert.Equal(new Settlement(30, 0, false), restored.Run(new SettleOp(IdOf(1), Units: 30), Now).Settlement);
        Assert.Equal(new Settlement(150, 0, false), restored.Run(new SettleOp(IdOf(2), Units: 1), Now).Settlement);
        Assert.Equal(999_820, restored.Peek(0, Now).Remaining);
    }

    [Fact]
    public void EndOfRequests_AfterAHoldHasLostItsGrace_IsThatOfThePresentEntries()
    {
        var ids = new RememberedIds();
        var hold = new RequestEntry(IdOf(1), Now) { IsHold = true, GraceTicks = Ticks.PerDay };
        ids.Set(hold);
        ids.Set(new RequestEntry(IdOf(2), Now + 5));
        Assert.Equal(Now + Ticks.PerDay, ids.QuotaRequestsEndAt);

        ids.Set(hold with { State = RequestState.Cancelled, GraceTicks = 0 });

        Assert.Equal(Now + 5, ids.QuotaRequestsEndAt);
    }

    [Fact]
    public void IsDurable_AfterEachIdAndSettlement_IsFalseUntilItIsStored()
    {
        var bucket = Bucket.Create(Daily, Now);
        bucket.ReportStored(bucket.SaveAhead(500, Now));
        Assert.True(bucket.Acquire(1, Now).IsAllowed && bucket.IsDurable(Now));

        Acquire(bucket, 1, 100);
        Assert.False(bucket.IsDurable(Now));
        bucket.ReportStored(bucket.SaveAhead(500, Now));
        Assert.True(bucket.IsDurable(Now));

        bucket.Run(new SettleOp(IdOf(1), Units: 100), Now);
        Assert.False(bucket.IsDurable(Now));
    }

    [Theory]
    [InlineData(true, RequestId.MaxPerBucket)]
    [InlineData(false, RememberedIds.MaxOpen)]
    public void Ids_MoreThanABucketRemembers_ForgetsThoseThatEndFirstButNoHold(bool areSettled, int most)
    {
        var bucket = Bucket.Create(Daily, Now);
        bucket.Run(new AcquireOnceOp(new(IdOf(-5), 0, 100, Ticks.PerSecond, ReturnsAtEnd: false) { IsHold = true }, 100), Now);
        for (var id = 0; id <= most; id++)
        {
            Acquire(bucket, id, 1, Now + id);
            _ = areSettled ? bucket.Run(new SettleOp(IdOf(id)), Now + id) : default;
        }

        var remaining = 1_000_000 - most - 1;
        Assert.Equal(100, bucket.Run(new SettleOp(IdOf(-5), Units: 0), Now).Returned);
        Assert.Equal((OnceOutcome.Repeated, remaining), Acquire(bucket, 1, 1, Now + 1));
        Assert.Equal((OnceOutcome.New, remaining - 1), Acquire(bucket, 0, 1, Now + 1));
        Assert.True(bucket.IsFresh(Now + Ticks.PerDay));
    }

    [Fact]
    public void Credits_BeyondTheBoundOfIds_AreRefusedUntilTheOldestEnds()
    {
        var bucket = Bucket.Create(new CreditsSpec(1_000_000, 0), Now);
        CreditResult Credit(int id, long now) => bucket.Run(new CreditOp(1, $"order-{id}"), now);
        Assert.All(Enumerable.Range(0, Limits.MaxCreditIds), id => Assert.Equal(CreditOutcome.Added, Credit(id, Now + id).Outcome));
        var end = Now + (35 * Ticks.PerDay);

        Assert.True(Credit(-1, end - 1) is { Outcome: CreditOutcome.TooMuch, HasTooManyIds: true, Balance: Limits.MaxCreditIds });
        Assert.True(bucket.Run(new DebitOp(1, "chargeback"), end - 1).HasTooManyIds);
        Assert.Equal(CreditOutcome.Repeated, Credit(0, end - 1).Outcome);
        Assert.True(bucket.Acquire(1, end - 1).IsAllowed && bucket.Run(new RefundOp(new(1, end - 1), IdOf(1), 1), end - 1).IsReturned);
        Assert.Equal(CreditOutcome.Added, Credit(-1, end).Outcome);
    }

    [Fact]
    public void Refunds_BeyondTheBoundOfIds_AreMadeAndBlockNoPurchase()
    {
        var bucket = Bucket.Create(new CreditsSpec(1_000_000, 0), Now);

        Assert.All(Enumerable.Range(0, Limits.MaxCreditIds + 1), id => Assert.True(bucket.Run(new RefundOp(new(1, Now), IdOf(id), 1), Now + id).IsReturned));

        Assert.Equal(Limits.MaxCreditIds, bucket.Ids!.All.Count);
        Assert.Equal(CreditOutcome.Added, bucket.Run(new CreditOp(1, "order"), Now).Outcome);
    }

    [Fact]
    public void Withdraw_OfAFailedCall_TakesBackOnlyWhatNobodyElseWasGranted()
    {
        var bucket = Bucket.Create(Daily, Now);
        Assert.Equal(0, bucket.Run(new WithdrawOp(IdOf(1), 1), Now));
        Assert.Equal(OnceOutcome.Late, bucket.Run(Ask(1), Now).Outcome);

        bucket.Run(Ask(2), Now);
        Assert.Equal(100, bucket.Run(new WithdrawOp(IdOf(1), 2), Now));

        bucket.Run(Ask(3), Now);
        bucket.Run(Ask(4), Now);
        Assert.Equal((0, 0), (bucket.Run(new WithdrawOp(IdOf(1), 3), Now), bucket.Run(new WithdrawOp(IdOf(1), 4), Now)));
        Assert.Equal(999_900, bucket.Peek(0, Now).Remaining);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Withdraw_OfTwoCallsAcrossARestart_ReturnsThePermitsWithTheLast(long first, long last)
    {
        var bucket = Bucket.Create(Daily, Now);
        bucket.Run(Ask(1) with { IsWithdrawable = true }, Now);
        bucket.Run(Ask(2) with { IsWithdrawable = true }, Now);
        bucket = Bucket.Restore(Daily, bucket.Save());

        // Each message arrives twice, and the request of a third call comes after its withdrawal.
        Assert.All([first, first, 3], call => Assert.Equal(0, bucket.Run(new WithdrawOp(IdOf(1), call, WithdrawCause.Refused), Now)));
        Assert.All([first, 3], call => Assert.Equal(OnceOutcome.Late, bucket.Run(Ask(call) with { IsWithdrawable = true }, Now).Outcome));

        Assert.Equal(100, bucket.Run(new WithdrawOp(IdOf(1), last, WithdrawCause.Refused), Now));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Withdraw_AfterTheRequestHasExpired_ReturnsItsCredits(bool wasRefused)
    {
        var bucket = Bucket.Create(LimitBy.Credits("wallet", 1_000, 500, "user").Limit, Now);
        bucket.Run(Ask(1) with { IsWithdrawable = true }, Now);
        var later = Now + (61 * Ticks.PerSecond);

        var returned = bucket.Run(new WithdrawOp(IdOf(1), 1, wasRefused ? WithdrawCause.Refused : WithdrawCause.Failed), later);

        Assert.Equal(100, returned);
        Assert.Equal(500, bucket.Peek(0, later).Remaining);
    }

    [Theory]
    [InlineData("credits", WithdrawCause.Failed, false)]
    [InlineData("credits", WithdrawCause.Refused, true)]
    [InlineData("lease", WithdrawCause.Refused, false)]
    [InlineData("lease", WithdrawCause.Failed, true)]
    [InlineData("credits that return themselves", WithdrawCause.Failed, true)]
    internal void Withdraw_OfTwoCallsAfterTheRequestHasExpired_ReturnsThePermitsOnce(string kind, WithdrawCause cause, bool restarts)
    {
        var limit = (kind == "lease" ? LimitBy.Concurrency("places", 500, "1h") : LimitBy.Credits("wallet", 1_000, 500, "user")).Limit;
        var returnsItself = kind == "credits that return themselves";
        var bucket = Bucket.Create(limit, Now);
        foreach (var ask in new[] { Ask(1), Ask(2) })
        {
            bucket.Run(ask with { IsWithdrawable = true, Request = ask.Request with { ReturnsAtEnd = returnsItself } }, Now);
        }

        var later = Now + (61 * Ticks.PerSecond);
        bucket.Run(new WithdrawOp(IdOf(1), 1, cause), later);
        bucket = restarts ? Bucket.Restore(limit, bucket.Save()) : bucket;
        Assert.Equal(returnsItself ? 500 : 400, bucket.Peek(0, later).Remaining);

        bucket.Run(new WithdrawOp(IdOf(1), 2, cause), later);
        Assert.Equal(500, bucket.Peek(0, later).Remaining);
    }

    /// <summary>Messages were so late that their request was sent again by a third call, and its permits were given back during a fifth.</summary>
    [Theory]
    [InlineData(2, OnceOutcome.Late)]
    [InlineData(3, OnceOutcome.Late)]
    [InlineData(5, OnceOutcome.Late)]
    [InlineData(6, OnceOutcome.New)]
    [InlineData(long.MaxValue / 2, OnceOutcome.New)]
    public void AcquireOnce_AfterTheReturn_OnlyNewCallsTakePermits(long call, OnceOutcome outcome)
    {
        var bucket = Bucket.Create(Daily, Now);
        bucket.Run(Ask(3), Now);
        bucket.Run(new SettleOp(IdOf(1), Units: 0) { LastCall = 5 }, Now);
        bucket = Bucket.Restore(Daily, bucket.Save());

        var answer = bucket.Run(Ask(call), Now);

        Assert.Equal(outcome, answer.Outcome);
        Assert.Equal(outcome == OnceOutcome.New ? 999_900 : 1_000_000, answer.Decision.Remaining);
    }

    /// <summary>The numbers of two processes cannot be compared, so the call that was granted counts.</summary>
    [Fact]
    public void AcquireOnce_ReturnedByAnotherProcess_KnowsTheOldCall()
    {
        var bucket = Bucket.Create(Daily, Now);
        bucket.Run(Ask(3), Now);
        bucket.Run(new SettleOp(IdOf(1), Units: 0) { LastCall = long.MinValue / 2 }, Now);

        Assert.Equal(OnceOutcome.Late, bucket.Run(Ask(3), Now).Outcome);
        Assert.Equal(OnceOutcome.New, bucket.Run(Ask(4), Now).Outcome);
    }

    [Fact]
    public void ChangeTo_AnotherAlgorithm_KeepsTheIds()
    {
        var bucket = Bucket.Create(Daily, Now);
        Acquire(bucket, 1, 100);

        bucket = bucket.ChangeTo(new TokenBucketSpec(1_000_000, new Rate(1, Ticks.PerDay)), OnChange.CarryOver, Now);

        Assert.Equal((OnceOutcome.Repeated, 999_900), Acquire(bucket, 1, 100));
    }

    [Fact]
    public void IsFresh_WhileAnIdIsRemembered_IsFalse()
    {
        var bucket = Bucket.Create(new TokenBucketSpec(10, new Rate(10, Ticks.PerSecond)), Now);
        Acquire(bucket, 1, 5);

        Assert.Equal((false, 60 * Ticks.PerSecond), (bucket.IsFresh(Now + Ticks.PerSecond), bucket.FreshAfter(Now)));
        Assert.True(bucket.IsFresh(Now + (60 * Ticks.PerSecond)));
    }

    [Fact]
    public void Restore_CutBytes_IsAFormatException()
    {
        var bucket = Bucket.Create(Daily, Now);
        Acquire(bucket, 1, 100);
        var bytes = bucket.Save();

        for (var length = 0; length < bytes.Length; length++)
        {
            Assert.Throws<FormatException>(() => Bucket.Restore(Daily, bytes.AsSpan(0, length)));
        }
    }

    private static AcquireOnceOp Ask(long call) =>
        new(new(IdOf(1), Content: 1, Units: 100, 60 * Ticks.PerSecond, ReturnsAtEnd: false) { Call = call }, 100);

    private static (OnceOutcome Outcome, long Remaining) Acquire(Bucket bucket, int id, long permits, long now = Now)
    {
        var note = new RequestNote(IdOf(id), Content: id, permits, 60 * Ticks.PerSecond, ReturnsAtEnd: false);
        var answer = bucket.Run(new AcquireOnceOp(note, permits), now);
        return (answer.Outcome, answer.Decision.Remaining);
    }

    private static Guid IdOf(int id) => new(id + 1, 0, 0, new byte[8]);
}
