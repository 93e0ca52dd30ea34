using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Testing.Book.Steps;

namespace Throttle.Testing.Book;

/// <summary>Draws short runs of steps that belong together, such as a hold, its refund and its cancellation. Single draws would rarely meet so.</summary>
/// <param name="dice">Draws the choices.</param>
/// <param name="rules">Draws limits.</param>
/// <param name="calls">Draws the parts of calls.</param>
internal sealed class EpisodeWriter(Dice dice, RuleWriter rules, CallWriter calls)
{
    private readonly int _billingDay = dice.Between(1, 28);

    public BookStep[] Write() => dice.Between(0, 15) switch
    {
        < 3 => [Sale(), RefundRequest(0), .. Enumerable.Range(0, 3).Select(_ => Afterwards())],
        3 => [RefundRequest(calls.Back()), calls.Troubled(new AskAnew(calls.Back()))],
        < 6 =>
            [Sale() with { Customer = calls.One() with { Rule = null } }, new AcquireAgain(0, dice.OneOf(RepeatFate.Refused, RepeatFate.InBadBatch)), Afterwards()],
        6 => PurchaseUnderOverride(calls.One() with { Plan = "gold" }),
        7 => LateBillingDay(calls.One().Key),
        8 => [new CallApi(calls.Anyone())],
        9 => [new Rename(calls.One().Rule!)],
        10 => [dice.OneIn(2) ? new Purge(calls.One().Rule!) : new Erase(calls.One().Key)],
        11 => Restore(calls.One()),
        12 => [new Wait(TimeSpan.FromMinutes(15)), Sale(), Use(calls.One().Key, namesDay: true), new SetClockBack(), Use(calls.One().Key, namesDay: false)],
        13 => QuotaOfAnIdleKey(calls.One() with { Plan = null }),
        _ => [Use(calls.One().Key, dice.OneIn(2))],
    };

    /// <summary>Draws a refund across the start or the end of a trial, which an override or an edit gives to a prepaid customer.</summary>
    public BookStep[] WriteTrial(Customer customer)
    {
        var id = customer.Rule!;
        var prepaid = new EditRule(id, RuleWriter.Plain(id, rules.Long()) with { Plans = new("plan", [new("gold", rules.Credits())]) });
        var limit = dice.OneIn(2) ? rules.Long() : new UnlimitedSpec();
        var isByEdit = dice.OneIn(2);
        BookStep start = isByEdit ? new EditRule(id, RuleWriter.Plain(id, limit)) : new Override(id, customer.Key, limit);
        BookStep end = isByEdit ? prepaid : new Override(id, customer.Key, null);
        var wait = new Wait(TimeSpan.FromSeconds(dice.OneOf(12, 400)));
        var sale = new Acquire(customer, 30, null);
        var refund = calls.Troubled(new RefundLate(customer)) with { Caller = dice.Between(0, 3), GivesUp = false };
        BookStep[] trial = dice.OneIn(2) ? [wait, sale, wait, start, wait, refund, end] : [start, wait, sale, wait, end, wait, refund];

        // An earlier step may have set the clock back behind an edit.
        var catchUp = new Wait(TimeSpan.FromMinutes(15));
        return [catchUp, prepaid, new Transfer(customer, 50), .. trial, new Look(customer), new Look(customer with { Plan = null })];
    }

    /// <summary>Draws the requests of a customer with an overflow. No edit of the rules may follow.</summary>
    public IEnumerable<BookStep> WriteOverflow(string key)
    {
        yield return new OpenOverflow(key, IsWindow: dice.OneIn(2));
        for (var i = 0; i < 12; i++)
        {
            var step = i % 4 == 0 ? new UseOverflow(OverflowAction.Acquire, dice.OneOf(100, 300, 500, 501, 700)) : AfterOverflow();
            yield return calls.Troubled(step) with { Caller = dice.Between(0, 3), GivesUp = false };
            if (dice.OneIn(12))
            {
                yield return new Restart(dice.Between(0, 2), IsCrash: dice.OneIn(2));
            }

            yield return new UseOverflow(OverflowAction.Look);
        }
    }

    private UseOverflow AfterOverflow() => dice.Between(0, 6) switch
    {
        < 2 => new(OverflowAction.Repeat),
        < 4 => new(OverflowAction.Settle, dice.OneOf(0, 50, 600, 900, 3000)),
        < 6 => new(OverflowAction.MakeRoom, dice.OneOf(1, 500)),
        _ => new(OverflowAction.Refund, dice.OneOf(40, 500, 3000)),
    };

    private Acquire Sale() => new(calls.Anyone(), calls.Cost(), calls.Id());

    private BookStep RefundRequest(int back) => calls.Troubled(new RefundRequest(back, dice.OneOf(100, 100, 100, 40, 150), dice.OneIn(4)));

    private BookStep Afterwards() => dice.Between(0, 4) switch
    {
        0 => calls.Troubled(new AskAnew(0)),
        1 => RefundRequest(0),
        2 => new Wait(TimeSpan.FromMinutes(dice.OneOf(6, 65))),
        _ => calls.Troubled(new Settle(0, dice.OneOf(0, 0, 100))),
    };

    private BookStep[] PurchaseUnderOverride(Customer customer) =>
    [
        new EditRule(customer.Rule!, RuleWriter.Plain(customer.Rule!, rules.Long()) with { Plans = new("plan", [new("gold", rules.Credits())]) }),
        new Override(customer.Rule!, customer.Key, rules.Short(), TimeSpan.FromMinutes(10)),
        calls.Troubled(new Transfer(customer, dice.OneOf(50, 700, -10))),
        calls.Troubled(new TransferAgain(customer, 0, 1)),
    ];

    private BookStep[] LateBillingDay(string key) =>
        [Use(key, namesDay: false), new Wait(TimeSpan.FromDays(dice.OneOf(3, 10, 20))), Use(key, namesDay: false), Use(key, namesDay: true)];

    private UseSubscription Use(string key, bool namesDay) => new(key, dice.OneOf(1, 20, 400), _billingDay, namesDay);

    private BookStep[] Restore(Customer customer) =>
        [new Restore(new(customer, calls.Cost(), null)), .. dice.OneIn(2) ? [] : new[] { new Purge(customer.Rule!) }];

    /// <summary>The key leaves its quota for a limit in memory, by an edit or by the end of an override, and comes back.</summary>
    private BookStep[] QuotaOfAnIdleKey(Customer customer)
    {
        var (id, isByEdit) = (customer.Rule!, dice.OneIn(2));
        BookStep quota = isByEdit ? new EditRule(id, RuleWriter.Plain(id, rules.Long())) : new Override(id, customer.Key, rules.Long());
        BookStep minute = new EditRule(id, RuleWriter.Plain(id, rules.Short("1m")));
        return
        [
            minute, .. isByEdit ? [] : new BookStep[] { new Purge(id) }, quota, new Acquire(customer, 500, null),
            isByEdit ? minute : new Override(id, customer.Key, null), new Wait(TimeSpan.FromMinutes(3)),
            new Acquire(customer, calls.Cost(), dice.OneIn(2) ? null : new RequestId("any")), quota, new Look(customer),
        ];
    }
}
