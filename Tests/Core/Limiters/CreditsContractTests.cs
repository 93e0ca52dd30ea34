using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Limiters;

public sealed class CreditsContractTests : LimiterContract<CreditsState>
{
    protected override IReadOnlyList<(string Name, ILimiter<CreditsState> Limiter)> Cases { get; } =
    [
        ("1", new Credits(1, 1)),
        ("5", new Credits(5, 5)),
        ("1,000", new Credits(1_000, 1_000)),
        ("2^53", new Credits(Limits.MaxPermits, Limits.MaxPermits)),
    ];

    protected override bool Reserves(ILimiter<CreditsState> limiter) => false;

    protected override bool SetsAside => false;

    protected override bool ComesBack => false;

    [Theory]
    [InlineData(0, 0, "max")]
    [InlineData(0, Limits.MaxPermits + 1, "max")]
    [InlineData(-1, 10, "initial")]
    [InlineData(11, 10, "initial")]
    public void Constructor_NumberOutOfRange_ThrowsNamingIt(long initial, long max, string number) =>
        Assert.Equal(number, Assert.Throws<ArgumentOutOfRangeException>(() => new Credits(initial, max)).ParamName);

    [Fact]
    public void Credit_OfANewBucket_AddsToWhatItHolds()
    {
        var bucket = Bucket.Create(new CreditsSpec(100, 20), Start);

        Assert.Equal((20, 0), Level(bucket));
        Assert.Equal(CreditOutcome.Added, Credit(bucket, 80, "a"));
        Assert.Equal((100, Ticks.Never), Level(bucket));
        Assert.True(bucket.Acquire(100, Start).IsAllowed);
        var refused = bucket.Acquire(1, Start + (1_000 * Ticks.PerDay));
        Assert.Equal((false, true, 0, 0), (refused.IsAllowed, refused.NeverFits, refused.RetryAfterTicks, refused.Remaining));
    }

    [Fact]
    public void Credit_RepeatedUnderItsId_IsAddedOnce()
    {
        var bucket = Bucket.Create(new CreditsSpec(100, 0), Start);

        Assert.Equal(CreditOutcome.Added, Credit(bucket, 10, "order-1"));
        Assert.Equal(CreditOutcome.Repeated, Credit(bucket, 10, "order-1"));
        Assert.Equal(CreditOutcome.OtherAmount, Credit(bucket, 99, "order-1"));
        Assert.Equal(CreditOutcome.Added, Credit(bucket, 10, "order-2"));

        var restored = Bucket.Restore(bucket.Spec, bucket.Save());
        Assert.Equal(CreditOutcome.Repeated, Credit(restored, 10, "order-1"));
        Assert.Equal(20, Level(restored).Remaining);
    }

    [Fact]
    public void Credit_ManyIds_RemembersTheLatest64AfterTheirTime()
    {
        var bucket = Bucket.Create(new CreditsSpec(1_000, 0), Start);
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(CreditOutcome.Added, Credit(bucket, 1, $"{i}"));
        }

        bucket.Serve(Start + (35 * Ticks.PerDay));

        Assert.Equal(CreditOutcome.Repeated, Credit(bucket, 1, "36"));
        Assert.Equal(CreditOutcome.Added, Credit(bucket, 1, "35"));
        Assert.Equal(101, Level(bucket).Remaining);
    }

    [Theory]
    [InlineData(30, 100)]
    [InlineData(90, 140)]
    public void Return_OfMoreThanWasEverTaken_PassesTheMostOnlyByWhatWasPaidFor(long credit, long balance)
    {
        var bucket = Bucket.Create(new CreditsSpec(100, 50), Start);
        bucket.Acquire(50, Start);
        Credit(bucket, credit, "a");
        bucket = bucket.Copy();

        bucket.Return(new(1_000_000, Start), Start);

        Assert.Equal(balance, Level(bucket).Remaining);
    }

    [Fact]
    public void Credit_BeyondTheMost_AddsNothingAndDoesNotKnowTheIdAfterwards()
    {
        var bucket = Bucket.Create(new CreditsSpec(100, 20), Start);

        Assert.Equal(CreditOutcome.TooMuch, Credit(bucket, 81, "a"));
        Assert.Equal(CreditOutcome.TooMuch, Credit(bucket, Limits.MaxPermits, "b"));
        Assert.Equal((20, 0), Level(bucket));
        Assert.Equal(CreditOutcome.Added, Credit(bucket, 80, "a"));
    }

    [Theory]
    [InlineData(0, "a", "permits")]
    [InlineData(-1, "a", "permits")]
    [InlineData(1, "", "id")]
    public void Credit_OutOfRange_ThrowsAndChangesNothing(long permits, string id, string part)
    {
        var bucket = Bucket.Create(new CreditsSpec(100, 20), Start);

        Assert.Equal(part, Assert.Throws<ArgumentOutOfRangeException>(() => Credit(bucket, permits, id)).ParamName);

        Assert.True(bucket.IsFresh(Start));
    }

    [Fact]
    public void Credit_OfAnotherAlgorithm_IsNotTaken() =>
        Assert.Equal(CreditOutcome.NotCredits, Credit(Bucket.Create(new ConcurrencySpec(1, Ticks.PerSecond), Start), 1, "a"));

    [Fact]
    public void IsNew_BalanceOfANewOneAfterACredit_IsKeptForItsId()
    {
        var bucket = Bucket.Create(new CreditsSpec(100, 20), Start);
        bucket.Acquire(5, Start);
        Assert.Equal(CreditOutcome.Added, Credit(bucket, 5, "a"));

        Assert.Equal((20, Ticks.Never), Level(bucket));
        Assert.False(bucket.IsFresh(Start));
        Assert.True(bucket.Run(new ResetOp(), Start));
        Assert.True(bucket.IsFresh(Start));
    }

    /// <summary>A credit that storage does not know must not be thought known after a loss, nor the other way round.</summary>
    [Fact]
    public void IsCovered_AfterACredit_OnlyByWhatKnowsIt()
    {
        var bucket = Bucket.Create(new CreditsSpec(100, 20), Start);
        bucket.ReportStored(bucket.SaveAhead(10, Start));
        Assert.True(bucket.IsDurable(Start));

        Credit(bucket, 5, "a");
        Assert.False(bucket.IsDurable(Start));
        bucket.ReportStored(bucket.SaveAhead(0, Start));

        Assert.True(bucket.IsDurable(Start));
        bucket.Acquire(1, Start);
        Assert.False(bucket.IsDurable(Start));
    }

    protected override long MostAfter(OnChange onChange, long before, ILimiter<CreditsState> old, ILimiter<CreditsState> changed) => before;

    private static (long Remaining, long ResetAfter) Level(Bucket bucket)
    {
        var level = bucket.Peek(0, Start);
        return (level.Remaining, level.ResetAfterTicks);
    }

    private static CreditOutcome Credit(Bucket bucket, long permits, string id) => bucket.Run(new CreditOp(permits, id), Start).Outcome;
}
