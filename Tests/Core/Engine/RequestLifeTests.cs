using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>Every state of a request meets every event. The request holds 500 of a balance or a quota of 5,000.</summary>
public sealed class RequestLifeTests
{
    private const long Initial = 5000;
    private static readonly Guid Id = RequestNote.IdOf("job");

    /// <summary>The state, the event, the state afterwards, and the cost afterwards if the hold keeps and if it returns its permits at its end.</summary>
    private static readonly (string State, string Event, string Next, long Keeps, long Returns)[] Table =
    [
        ("Open", "Settle 300", "Settled", 300, 300),
        ("Open", "Settle 800", "Settled", 800, 800),
        ("Open", "Cancel", "Cancelled", 0, 0),
        ("Open", "Refund 200", "Settled", 300, 300),
        ("Open", "Refund 500", "Cancelled", 0, 0),
        ("Open", "Refund 900", "Cancelled", 0, 0),
        ("Open", "Expire", "Expired", 500, 0),
        ("Open", "Withdraw", "Cancelled", 0, 0),
        ("Open", "Miss", "Cancelled", 0, 0),
        ("Open", "Undo", "Cancelled", 0, 0),
        ("Settled", "Settle 800", "Settled", 300, 300),
        ("Settled", "Cancel", "Settled", 300, 300),
        ("Settled", "Refund 200", "Settled", 100, 100),
        ("Settled", "Refund 500", "Cancelled", 0, 0),
        ("Settled", "Expire", "forgotten", 300, 300),
        ("Settled", "Withdraw", "Settled", 300, 300),
        ("Settled", "Miss", "Settled", 300, 300),
        ("Settled", "Undo", "Cancelled", 0, 0),
        ("Cancelled", "Settle 800", "Cancelled", 0, 0),
        ("Cancelled", "Cancel", "Cancelled", 0, 0),
        ("Cancelled", "Refund 500", "Cancelled", 0, 0),
        ("Cancelled", "Expire", "forgotten", 0, 0),
        ("Cancelled", "Withdraw", "Cancelled", 0, 0),
        ("Cancelled", "Miss", "Cancelled", 0, 0),
        ("Cancelled", "Undo", "Cancelled", 0, 0),
        ("Expired", "Settle 300", "Settled", 500, 300),
        ("Expired", "Settle 800", "Settled", 800, 800),
        ("Expired", "Cancel", "Settled", 500, 0),
        ("Expired", "Refund 500", "Cancelled", 0, 0),
        ("Expired", "Expire", "Expired", 500, 0),
        ("Expired", "Withdraw", "Cancelled", 0, 0),
        ("Expired", "Miss", "Settled", 500, 0),
        ("Expired", "Undo", "Cancelled", 0, 0),
    ];

    private static readonly Dictionary<string, LimiterSpec> Limits = new()
    {
        ["balance"] = new CreditsSpec(100_000, Initial),
        ["month"] = new FixedWindowSpec(Initial, 0, CalendarUnit.Month),
        ["log"] = new SlidingLogSpec(Initial, 30 * Ticks.PerDay),
    };

    private long _now = new DateTimeOffset(2030, 1, 10, 0, 0, 0, TimeSpan.Zero).UtcTicks;
    private Bucket _bucket = null!;

    public static TheoryData<string, string, string, bool> Cases()
    {
        var cases = new TheoryData<string, string, string, bool>();
        foreach (var (row, limit) in Table.SelectMany(_ => Limits.Keys, (row, limit) => (row, limit)))
        {
            cases.Add(row.State, row.Event, limit, false);
            cases.Add(row.State, row.Event, limit, true);
        }

        return cases;
    }

    [Fact]
    public void Table_OfTransitions_HasEveryStateWithEveryEvent() => Assert.Equal(
        Enum.GetNames<RequestState>().SelectMany(_ => Enum.GetNames<RequestEvent>(), (state, happened) => (state, happened)).ToHashSet(),
        [.. Table.Select(row => (row.State, row.Event.Split(' ')[0]))]);

    [Theory]
    [MemberData(nameof(Cases))]
    public void Event_InAState_LeadsToTheStateAndCostOfTheTable(string state, string happened, string limit, bool returnsAtEnd)
    {
        var row = Table.Single(row => (row.State, row.Event) == (state, happened));
        Begin(state, limit, returnsAtEnd);

        // The second time is a message that arrives twice, after a restart.
        for (var time = 0; time < 2; time++)
        {
            Do(happened);
            Assert.Equal((row.Next, Initial - (returnsAtEnd ? row.Returns : row.Keeps)), Now());
            _bucket = Bucket.Restore(_bucket.Spec, _bucket.Save());
        }
    }

    [Theory]
    [InlineData("Open", OnceOutcome.Repeated, 4500)]
    [InlineData("Settled", OnceOutcome.Repeated, 4700)]
    [InlineData("Cancelled", OnceOutcome.New, 4500)]
    [InlineData("Expired", OnceOutcome.New, 4000)]
    public void Repeat_InAState_IsChargedOnlyAsANewRequest(string state, OnceOutcome outcome, long left)
    {
        Begin(state, "balance", returnsAtEnd: false);

        var answer = _bucket.Run(Ask(call: 9, returnsAtEnd: false), _now);

        Assert.Equal((outcome, left), (answer.Outcome, answer.Decision.Remaining));
    }

    [Theory]
    [InlineData("Open", "balance")]
    [InlineData("Settled", "balance")]
    [InlineData("Expired", "balance")]
    [InlineData("Open", "month")]
    [InlineData("Settled", "log")]
    public void Refund_ThatCannotBeStored_LeavesTheRequestAsItWas(string state, string limit)
    {
        Begin(state, limit, returnsAtEnd: false);
        var before = Now();

        _bucket.Run(Refund(500, call: 3), _now, default, out var undo);
        _bucket.Run(undo!, _now);

        Assert.Equal(before, Now());
        Assert.Equal(OnceOutcome.New, _bucket.Run(Refund(500, call: 4), _now).Outcome);
        Assert.Equal(("Cancelled", Initial), Now());
    }

    [Fact]
    public void Refund_ThatFillsABucketAndCannotBeStored_KeepsTheFractionOfAPermit()
    {
        _bucket = Bucket.Create(new TokenBucketSpec(10, new(1, 10 * Ticks.PerSecond)), _now);
        _bucket.Acquire(10, _now);

        _bucket.Run(Refund(500, call: 3), _now += 19 * Ticks.PerSecond, default, out var undo);
        _bucket.Run(undo!, _now);

        Assert.Equal((1, 2), (_bucket.Peek(0, _now).Remaining, _bucket.Peek(0, _now + Ticks.PerSecond).Remaining));
    }

    [Fact]
    public void Refund_ThatCannotBeStored_LeavesTimeForALateSettlement()
    {
        Begin("Open", "balance", returnsAtEnd: false);
        _bucket.Run(Refund(500, call: 3), _now, default, out var undo);
        _bucket.Run(undo!, _now);

        Do("Expire");
        Do("Settle 800");

        Assert.Equal(("Settled", 4200), Now());
    }

    [Fact]
    public void Refund_OfARequestThatWasChargedAnew_CountsAgainUnlessItIsALateMessage()
    {
        Begin("Open", "balance", returnsAtEnd: false);
        _bucket.Run(Refund(500, call: 3), _now);
        _bucket.Run(Ask(call: 4, returnsAtEnd: false), _now);

        _bucket.Run(Refund(500, call: 3), _now);
        Assert.Equal(("Open", 4500), Now());

        _bucket.Run(Refund(500, call: 5), _now);
        Assert.Equal(("Cancelled", Initial), Now());
    }

    private static AcquireOnceOp Ask(long call, bool returnsAtEnd) =>
        new(new(Id, 1, 500, 60 * Ticks.PerSecond, returnsAtEnd) { Call = call, IsHold = true }, 500);

    private RefundOp Refund(long permits, long call) => new(new(permits, _now), RequestNote.ReceiptId("refund", "job"), call) { Request = Id };

    private (string State, long Left) Now()
    {
        var left = _bucket.Peek(0, _now).Remaining;
        return ((_bucket.Ids?.Find(Id) as RequestEntry)?.State.ToString() ?? "forgotten", left);
    }

    private void Begin(string state, string limit, bool returnsAtEnd)
    {
        _bucket = Bucket.Create(Limits[limit], _now);
        _bucket.Run(Ask(call: 1, returnsAtEnd), _now);
        if (state != "Open")
        {
            Do(state switch { "Settled" => "Settle 300", "Cancelled" => "Cancel", _ => "Expire" });
        }

        Assert.Equal(state, Now().State);
    }

    private void Do(string happened) => _ = happened.Split(' ') switch
    {
        ["Settle", var cost] => _bucket.Run(new SettleOp(Id, long.Parse(cost, null)) { LastCall = 2 }, _now),
        ["Cancel"] => _bucket.Run(new SettleOp(Id, 0) { LastCall = 2 }, _now),
        ["Miss"] => _bucket.Run(new SettleOp(Id, 0) { IsOverdue = true, LastCall = 2 }, _now),
        ["Refund", var permits] => _bucket.Run(Refund(long.Parse(permits, null), call: 3), _now),
        ["Withdraw"] => _bucket.Run(new WithdrawOp(Id, 1), _now),
        ["Undo"] => _bucket.Run(new UndoOp.OfRequest(Id), _now),
        _ => (object)(_now += 60 * Ticks.PerSecond),
    };
}
