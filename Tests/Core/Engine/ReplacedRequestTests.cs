using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>A stall or an outage outlasts an id, so that messages of its first request arrive after it has expired.</summary>
public sealed class ReplacedRequestTests
{
    private const long Life = 60 * Ticks.PerSecond;
    private static readonly Guid Id = RequestNote.IdOf("job");

    private static readonly Dictionary<string, LimiterSpec> Limits = new()
    {
        ["credits"] = LimitBy.Credits("rule", 1_000, 500).Limit,
        ["month"] = new FixedWindowSpec(500, 0, CalendarUnit.Month),
        ["lease"] = LimitBy.Concurrency("rule", 500, "1h").Limit,
    };

    private long _now = new DateTimeOffset(2030, 1, 10, 0, 0, 0, TimeSpan.Zero).UtcTicks;
    private Bucket _bucket = null!;

    public static TheoryData<string, bool> Cases() => Combinations.Of(Limits.Keys, false, true);

    private long Remaining => _bucket.Peek(0, _now).Remaining;

    [Theory]
    [MemberData(nameof(Cases))]
    public void Withdraw_OfEachRequestWithTheId_ReturnsItsPermitsOnce(string limit, bool restarts)
    {
        _bucket = Bucket.Create(Limits[limit], _now);
        foreach (var call in new[] { 1, 2, 3 })
        {
            _now += Life;
            Assert.Equal(OnceOutcome.New, _bucket.Run(Ask(call), _now).Outcome);
            Restart(restarts);
        }

        Assert.Equal([100, 0, 100, 0], [Withdraw(1), Withdraw(1), Withdraw(2), Withdraw(2)]);
        Restart(restarts);

        Assert.Equal((0, 400), (Withdraw(1), Remaining));
        Assert.Equal(OnceOutcome.Repeated, _bucket.Run(Ask(4), _now).Outcome);
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Withdraw_OfTwoCallsOfTheEarlierRequest_ReturnsItsPermitsWithTheLast(string limit, bool restarts)
    {
        _bucket = Bucket.Create(Limits[limit], _now);
        _bucket.Run(Ask(1), _now);
        _bucket.Run(Ask(2), _now);
        _now += Life;
        _bucket.Run(Ask(3), _now);

        Assert.Equal(0, Withdraw(2));
        Restart(restarts);

        Assert.Equal((100, 400), (Withdraw(1), Remaining));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void AcquireOnce_SameMessageAfterItsIdHasExpired_TakesNothingMore(string limit, bool isReused)
    {
        _bucket = Bucket.Create(Limits[limit], _now);
        var message = Ask(1);
        var first = _bucket.Run(message, _now);
        _now += Life;
        if (isReused)
        {
            _bucket.Run(Ask(2), _now);
        }

        var before = Remaining;
        var copy = _bucket.Run(message, _now);

        Assert.Equal((first.Secret, first.Decision.Grant, before), (copy.Secret, copy.Decision.Grant, Remaining));
    }

    [Fact]
    public void AcquireOnce_SameMessageAfterItsPermitsHaveReturned_TakesThemAgain()
    {
        _bucket = Bucket.Create(Limits["credits"], _now);
        var message = Ask(1, returnsAtEnd: true);
        _bucket.Run(message, _now);
        _now += Life;

        Assert.Equal(400, _bucket.Run(message, _now).Decision.Remaining);
        var cancel = new SettleOp(message.Request.Secret, Units: 0) { NeedsSecret = true };
        Assert.Equal((100, 500), (_bucket.Run(cancel, _now).Returned, Remaining));
    }

    [Fact]
    public void AcquireOnce_WithoutRoomForIds_KeepsOnlyTheLatestRequest()
    {
        _bucket = Bucket.Create(Limits["credits"], _now);
        _bucket.Run(Ask(1), _now);
        _now += Life;
        Assert.Equal(400, Remaining);
        _bucket.Ids!.IsCrowded = true;

        _bucket.Run(Ask(2), _now);

        Assert.Equal(1, _bucket.Ids!.RequestCount);
    }

    private static AcquireOnceOp Ask(long call, bool returnsAtEnd = false)
    {
        var note = new RequestNote(Id, Content: 1, Units: 100, Life, returnsAtEnd) { Call = call, Secret = Guid.NewGuid(), IsHold = true };
        return new(note, 100) { IsWithdrawable = true };
    }

    /// <returns>The permits that came back.</returns>
    private long Withdraw(long call)
    {
        var before = Remaining;
        _bucket.Run(new WithdrawOp(Id, call, WithdrawCause.Failed), _now);
        return Remaining - before;
    }

    private void Restart(bool restarts) => _bucket = restarts ? Bucket.Restore(_bucket.Spec, _bucket.Save()) : _bucket;
}
