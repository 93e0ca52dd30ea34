using System.Globalization;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Tests.Cluster.Wire;

/// <summary>
/// Operations and their results travel as lists of numbers and texts without a version. Silos and clients of earlier releases send and
/// expect exactly these lists, so a pin never changes: a new form is sent only when every silo reads it.
/// </summary>
public sealed class PackedOperationTests
{
    private const string PackedId = "7599907221360487740 -1089357896855742841";
    private const string PackedGrant = $"3 100 200 {PackedId}";
    private const string PackedAllowed = $"1 0 10 4 5 60 {PackedGrant}";
    private const string PackedRefused = "0 0 10 2 7 80 0 0 0 0 0";

    private static readonly Guid Id = new("0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0");
    private static readonly Grant Granted = new(3, 100, 200, Id);
    private static readonly LimiterDecision Allowed = LimiterDecision.Allowed(10, 4, 5, 60, Granted);
    private static readonly LimiterDecision Refused = LimiterDecision.Refused(10, 2, 7, 80);
    private static readonly RequestNote Note = new(Id, 11, 5, 60, ReturnsAtEnd: true) { Call = 12 };

    private static readonly Pin[] FirstPins =
    [
        Of(new PeekOp(7, 8), "peek 7 8", (Allowed, PackedAllowed), (Refused, PackedRefused), (LimiterDecision.TooLarge(10, 2, 80), "0 1 10 2 0 80 0 0 0 0 0")),
        Of(new ReturnOp(Granted), $"return {PackedGrant}", (new(true, Refused), $"1 {PackedRefused}"), (new(false, Allowed), $"0 {PackedAllowed}")),
        Of(new RenewOp(Id), $"renew {PackedId}", (9, "1 9"), (null, "0")),
        Of(new ResetOp(), "reset", (true, "1"), (false, "0")),
        Of(new StartOp(Granted, 8), $"start {PackedGrant} 8", (StartAnswer.Started(5), "0 5"), (StartAnswer.Wait(6), "1 6"), (StartAnswer.Expired, "2 0")),
        Of(new ReportStartedOp(Granted, 8), $"started {PackedGrant} 8", (true, "1"), (false, "0")),
        Of(new FactorOp(Factor.Parse("2.5")), "factor 1 2500000000", (Factor.Parse("1.5"), "1 1500000000")),
        Of(new FactorOp(null), "factor 0", (null, "0")),
        Of(new HoldersOp(), "holders", (new(7, [new(1, 50), new(3, 60)]), "7 2 1 50 3 60"), (new(0, []), "0 0")),
        Of(
            new CreditOp(5, "order-1"),
            "credit 5 'order-1'",
            (new(CreditOutcome.Added, Allowed), $"0 {PackedAllowed}"),
            (new(CreditOutcome.Repeated, Allowed), $"1 {PackedAllowed}"),
            (new(CreditOutcome.TooMuch, Allowed), $"2 {PackedAllowed}"),
            (new(CreditOutcome.NotCredits, Allowed), $"3 {PackedAllowed}")),
        Of(new PrefetchOp(-42, 6, 7, 8), "prefetch -42 6 7 8", (new(Allowed, 6, 9, 11), $"{PackedAllowed} 6 9 11")),
        Of(
            new AcquireOnceOp(Note, 7, 8),
            $"once {PackedId} 11 5 1 60 12 7 8 0",
            (new(OnceOutcome.New, Refused), $"0 {PackedRefused}"),
            (new(OnceOutcome.Repeated, Allowed), $"1 {PackedAllowed}"),
            (new(OnceOutcome.OtherRequest, Allowed), $"2 {PackedAllowed}"),
            (new(OnceOutcome.NoRoom, Allowed), $"3 {PackedAllowed}"),
            (new(OnceOutcome.Late, Allowed), $"4 {PackedAllowed}")),
        Of(
            new AcquireOnceOp(Note with { ReturnsAtEnd = false }, 7, 8, Granted),
            $"once {PackedId} 11 5 0 60 12 7 8 1 {PackedGrant}",
            (new(OnceOutcome.New, Allowed), $"0 {PackedAllowed}")),
        Of(
            new SettleOp(Id, Units: 5) { LastCall = 13 },
            $"settle {PackedId} 13 1 5 0",
            (new(new Settlement(14, 13, IsLate: true), 2, Allowed), $"1 14 13 1 2 {PackedAllowed}"),
            (new(new Settlement(14, 13, IsLate: false), -2, Allowed), $"1 14 13 0 -2 {PackedAllowed}")),
        Of(new SettleOp(Id, Price: 6) { LastCall = 14 }, $"settle {PackedId} 14 0 1 6", (new(null, 0, Allowed), $"0 0 {PackedAllowed}")),
    ];

    private static readonly Pin[] SecondPins =
    [
        .. FirstPins,
        Of(new ReturnOp(Granted) { IsOfBalance = true }, $"return {PackedGrant} 1", (new(true, Allowed), $"1 {PackedAllowed}")),
        Of(
            new CreditOp(5, "order-1") { Call = 6 },
            "credit 5 6 'order-1'",
            (new(CreditOutcome.OtherAmount, Allowed), $"4 {PackedAllowed}"),
            (new(CreditOutcome.TooMuch, Allowed) { HasTooManyIds = true }, $"2 {PackedAllowed} 4 0 1")),
        Of(
            new AcquireOnceOp(Note with { IsHold = true, Secret = Guid.AllBitsSet }, 7, 8),
            $"once {PackedId} 11 5 1 60 12 7 8 0 1 -1 -1",
            (new(OnceOutcome.New, Allowed) { Secret = Id }, $"0 {PackedAllowed} 1 {PackedId}")),
        Of(
            new SettleOp(Id, Units: 5) { LastCall = 13, NeedsSecret = true, FixedPrice = 9 },
            $"settle {PackedId} 13 1 5 0 1 0 1 9",
            (new(null, 0, Allowed) { IsInWrongTerms = true }, $"0 0 {PackedAllowed} 0 1")),
        Of(
            new DebitOp(5, "order-1") { Call = 6 },
            "debit 5 6 'order-1'",
            (new(CreditOutcome.Added, LimiterDecision.TooLarge(10, 0, 80)) { Balance = -2, Receipt = new(9, 3, -2) }, "0 0 1 10 0 0 80 0 0 0 0 0 -2 1 9 3 -2")),
        Of(new FindReceiptOp("order-1", IsOfRefund: true), "receipt 1 'order-1'", (new Receipt(9, 3, -2), "1 9 3 -2"), (null, "0")),
        Of(new RefundOp(Granted, Guid.AllBitsSet, 6), $"refund {PackedGrant} -1 -1 6", (new(OnceOutcome.OtherRequest, true), "2 1")),
        Of(new ResetOnceOp("a") { Call = 6 }, "reset-once 6 'a'", ((true, false), "1 0")),
        Of(
            new StandingOp(),
            "standing",
            (new(true, -2, new UnlimitedSpec()), "1 1 -2 1 0 0 'unlimited'"),
            (new(false, null, null), "0 0 0"),
            (new(true, null, null) { Use = new(2, 3, 4, 5, 6), PausedUntil = 7, Plan = "pro" }, "1 0 0 0 2 3 4 5 6 7 'pro'"),
            (new(true, 8, null) { Use = new(2, 3, 4, 5, 6), Plan = "pro", HasOnlyInitial = true }, "1 1 8 0 0 2 3 4 5 6 0 1 'pro'")),
        Of(new WithdrawOp(Id, 6), $"withdraw {PackedId} 6", (7, "7")),
    ];

    private static readonly Pin[] Pins =
    [
        .. SecondPins,
        Of(new RefundOp(Granted, Guid.AllBitsSet, 6) { Request = Id }, $"refund {PackedGrant} -1 -1 6 1 {PackedId}", (new(OnceOutcome.New, false, 0), "0 0 0")),
        Of(new WithdrawOp(Id, 6, WithdrawCause.Failed), $"withdraw {PackedId} 6 1", (7, "7")),
        Of(new WithdrawOp(Id, 6, WithdrawCause.Refused), $"withdraw {PackedId} 6 2", (7, "7")),
        Of(
            new AcquireOnceOp(Note, 7, 8) { IsWithdrawable = true },
            $"once {PackedId} 11 5 1 60 12 7 8 0 0 0 0 1",
            (new(OnceOutcome.New, Allowed), $"0 {PackedAllowed}")),
        Of(new RefundOp(Granted, default, 6) { Request = Id }, $"refund {PackedGrant} 0 0 6 1 {PackedId}", (new(OnceOutcome.New, true, 2), "0 1 2")),
        Of(
            new RefundOp(Granted, Guid.AllBitsSet, 6) { ResetAfterTicks = 70 },
            $"refund {PackedGrant} -1 -1 6 1 0 0 70",
            (new(OnceOutcome.New, true), "0 1")),
        Of(new PauseOp(50, 6), "pause 50 6", (Allowed, PackedAllowed)),
        Of(
            new AcquireOnceOp(Note, 7, 8) { IsWithdrawable = true, PassOn = PassOn.Always },
            $"once {PackedId} 11 5 1 60 12 7 8 0 0 0 0 1 2",
            (new(OnceOutcome.New, Refused) { IsPassedOn = true }, $"0 {PackedRefused} 1 0 0 1")),
        Of(
            new AcquireOnceOp(Note, 7, 8) { IsWithdrawable = true, NotBeforeTicks = 4 },
            $"once {PackedId} 11 5 1 60 12 7 8 0 0 0 0 1 0 4",
            (new(OnceOutcome.New, Refused), $"0 {PackedRefused}")),
        Of(
            new RefundOp(Granted, Guid.AllBitsSet, 6) { AtMost = 2, Payer = RefundPayer.InDoubt, IsDated = true },
            $"refund {PackedGrant} -1 -1 6 1 0 0 -1 1 2 6 1",
            (new(OnceOutcome.Repeated, false) { WasReturned = true }, "1 0 0 1")),
        Of(
            new FindRequestOp(Id, Guid.AllBitsSet, 9),
            $"request {PackedId} -1 -1 9",
            (new(RequestState.Open, Id, 7, true) { PassedOnAt = 8 }, $"1 0 {PackedId} 7 1 8")),
        Of(
            new ReturnOp(Granted) { IsOfBalance = true, ReceiptTicks = 6, ReceiptId = Id },
            $"return {PackedGrant} 1 6 {PackedId}",
            (new(true, Allowed), $"1 {PackedAllowed}")),
        Of(
            new ReturnOp(Granted) { IsOfBalance = false, IsOverdue = true },
            $"return {PackedGrant} 0 0 0 0 1",
            (new(true, Allowed), $"1 {PackedAllowed}")),
        Of(
            new SettleOp(Id, Units: 0) { LastCall = 13, NeedsSecret = true, IsOverdue = true },
            $"settle {PackedId} 13 1 0 0 1 0 0 1",
            (new(null, 0, Allowed), $"0 0 {PackedAllowed}")),
        Of(
            new SettleOp(Id, Units: 0) { LastCall = 13, NeedsSecret = true, UnusedCall = -6 },
            $"settle {PackedId} 13 1 0 0 1 0 0 0 -6",
            (new(null, 0, Allowed), $"0 0 {PackedAllowed}")),
        Of(new WithdrawOp(Id, 6, WithdrawCause.Overdue), $"withdraw {PackedId} 6 3", (7, "7")),
        Of(new KeepRequestOp(Id, 90), $"keep {PackedId} 90", (true, "1"), (false, "0")),
        Of(
            new ChargeExcessOp(Id, -5, 7, 90),
            $"excess {PackedId} -5 7 90",
            (new(null, 0, Allowed) { IsPassedOn = true, Request = Id, KnownUntil = 9 }, $"0 0 {PackedAllowed} 0 0 1 {PackedId} 9")),
    ];

    public static TheoryData<string> Forms => [.. Pins.Select(pin => pin.Packed)];

    [Theory]
    [MemberData(nameof(Forms))]
    public void Operation_AndItsResults_AreWrittenAndReadAsPinned(string packed) => Pins.Single(pin => pin.Packed == packed).Check();

    [Fact]
    public void Operations_AllThatTravel_HaveAPin()
    {
        Type[] local = [typeof(ChargeOp), typeof(EraseOp), typeof(MissingOp), typeof(InlineOp), typeof(ReleaseSlotsOp)];
        var all = new[] { typeof(PeekOp), typeof(OpWire) }.SelectMany(type => type.Assembly.GetTypes())
            .Where(type => !type.IsAbstract && type.BaseType != typeof(UndoOp) && type.GetInterface(typeof(IBucketOp<>).Name) is not null);

        Assert.Empty(all.Except(local).Except(Pins.Select(pin => pin.Op.GetType())));
        Assert.Contains(nameof(ChargeOp), Assert.Throws<ArgumentException>(() => OpWire.From(new ChargeOp(1))).Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => OpWire.From(new MissingOp()));
        Assert.Throws<ArgumentException>(() => OpWire.From(new InlineOp(InlineAction.Take, 1)));
    }

    [Fact]
    public void Outcomes_AllOfEachResult_HaveAPin()
    {
        var pinned = Pins.SelectMany(pin => pin.Results)
            .SelectMany(result => result.GetType().GetProperties().Where(property => property.PropertyType.IsEnum).Select(property => property.GetValue(result)!))
            .ToArray();

        Assert.NotEmpty(pinned);
        Assert.Empty(pinned.SelectMany(outcome => Enum.GetValues(outcome.GetType()).Cast<object>()).Except(pinned));
    }

    [Fact]
    public void InlineActions_All_TravelByThePinnedNames()
    {
        string?[] names = [null, "Drain", "GiveBack", "Reset", "Look", "Forget"];
        var actions = Enum.GetValues<InlineAction>();

        Assert.Equal(names, actions.Select(action => InlineCallWire.From(new("space", "key", null) { Action = action }, null).Action));
        Assert.Equal(actions, names.Select(name => new InlineCallWire { Action = name }.ToAction()));
    }

    private static Pin Of<TResult>(IBucketOp<TResult> op, string packed, params (TResult Value, string Packed)[] results) =>
        new(op, packed, [.. results.Select(result => result.Value).OfType<object>()], () =>
        {
            var wire = OpWire.From(op);
            Assert.Equal(packed, $"{wire.Name} {Show(wire.Numbers, wire.Texts)}".TrimEnd());
            Assert.Equal(op, wire.ToOp().Op);
            Assert.NotEmpty(results);
            foreach (var result in results)
            {
                var reply = OpReply.Of(op, result.Value, rulesVersion: 1);
                Assert.Equal(result.Packed, Show(reply.Numbers!, reply.Texts!));
                Assert.Equal(result.Value, reply.ToAnswer(op).Value);
            }
        });

    private static string Show(long[] numbers, string?[] texts) =>
        string.Join(' ', numbers.Select(number => number.ToString(CultureInfo.InvariantCulture)).Concat(texts.Select(text => $"'{text}'")));

    private sealed record Pin(object Op, string Packed, object[] Results, Action Check);
}
