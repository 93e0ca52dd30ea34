using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Testing.Book.Steps;

namespace Throttle.Testing.Book;

/// <summary>Draws a sequence. Each seed leaves some kinds of steps out, so that the others meet more often.</summary>
internal sealed class SequenceWriter
{
    private const int Length = 60;

    private readonly Dice _dice;
    private readonly RuleWriter _rules;
    private readonly string[] _ids;
    private readonly string[] _keys;
    private readonly Trouble[] _troubles;

    public SequenceWriter(ulong seed)
    {
        _dice = new(seed);
        _rules = new(_dice);
        _ids = _dice.OneOf<string[]>([RuleWriter.Wallet], [RuleWriter.Monthly], [RuleWriter.Wallet, RuleWriter.Monthly], [RuleWriter.Wallet, RuleWriter.Monthly, RuleWriter.Bonus]);
        _keys = _dice.OneIn(3) ? [$"a{seed}", $"b{seed}"] : [$"a{seed}"];
        _troubles = [.. Enum.GetValues<Trouble>().Where(trouble => trouble == Trouble.None || _dice.OneIn(3))];
    }

    public BookSequence Write()
    {
        var first = Array.ConvertAll(_ids, _rules.Usual);
        var kinds = Calls().Concat(Events()).Where((_, i) => i < 3 || !_dice.OneIn(3)).SelectMany(kind => Enumerable.Repeat(kind.Draw, kind.Weight)).ToArray();
        var steps = Enumerable.Range(0, Length).Select(_ => _dice.OneOf(kinds)() with { Caller = _dice.Between(0, 3) }).ToList();
        if (_dice.OneIn(8))
        {
            // So many ids do not fit into the record of their bucket.
            var customer = One();
            steps.InsertRange(
                _dice.Between(0, Length / 2),
                [new Refund(customer, 1000, HasId: false), .. Enumerable.Range(0, 4).Select(_ => Troubled(new Rush(customer, _dice.Between(30, 90), 2, Id(), _dice.OneOf(0, 50))))]);
        }

        return new(_rules.HasTokenBuckets, first, [.. steps, .. Audit()]);
    }

    private (int Weight, Func<BookStep> Draw)[] Calls() =>
    [
        (5, () => new Look(Anyone() with { Rule = null })),
        (4, () => Troubled(new Transfer(One(), _dice.OneOf(50, 700, 5000)))),
        (4, () => Troubled(new Acquire(Anyone(), Cost(), null), hasId: false)),
        (9, () => Troubled(new Acquire(Anyone(), Cost(), Id()))),
        (3, () => Troubled(new AcquireAgain(Back()))),
        (7, () => Troubled(new Settle(Back(), _dice.OneOf(0, 50, 100, 150, 900)))),
        (3, () => Troubled(new ReturnDecision(Back()), hasId: false)),
        (2, () => Troubled(new Transfer(One(), -_dice.OneOf(10, 250, 4000)))),
        (2, () => Troubled(new TransferAgain(One(), Back(), _dice.OneOf(1, 1, 2, -1)))),
        (2, () => Troubled(new Refund(One(), Cost(), HasId: false), hasId: false)),
        (2, () => Troubled(new Refund(One(), Cost(), HasId: true))),
        (1, () => Troubled(new RefundAgain(One(), Back()))),
        (1, () => Troubled(new Reset(One(), _dice.OneIn(2)))),
        (2, () => Troubled(new Rush(Anyone(), _dice.Between(2, 8), Cost(), Id(), _dice.OneOf(0, 2)))),
        (1, () => Troubled(new Rush(Anyone(), _dice.Between(2, 8), Cost(), null, _dice.OneOf(0, 2)), hasId: false)),
    ];

    private (int Weight, Func<BookStep> Draw)[] Events() =>
    [
        (3, () => Edit(_dice.OneOf(_ids))),
        (3, () => new RollBack(_dice.OneIn(2))),
        (3, () => Override(_dice.OneOf(_ids))),
        (4, () => new Wait(TimeSpan.FromSeconds(_dice.OneOf(2, 12, 400, 900, 4000)))),
        (1, () => new Wait(TimeSpan.FromHours(_dice.OneOf(23, 26, 240, 816)))),
        (2, () => new Restart(_dice.Between(0, 2), IsCrash: true)),
        (1, () => new Restart(_dice.Between(0, 2), IsCrash: false)),
    ];

    /// <summary>The last steps show both sides of every account, also a side that rests.</summary>
    private IEnumerable<BookStep> Audit()
    {
        BookStep[] looks = [.. _keys.Select(key => new Look(new(key, null, null)))];
        IEnumerable<BookStep> Under(LimiterSpec limit) => [.. _ids.Select(id => new EditRule(id, RuleWriter.Plain(id, limit))), .. looks];
        return [.. looks, .. _ids.SelectMany(id => _keys.Select(key => new Override(id, key, null))), new RollBack(IsToFirst: true), .. looks, .. Under(_rules.Credits()), .. Under(_rules.Long())];
    }

    private BookStep Troubled(BookStep step, bool hasId = true) =>
        _dice.OneIn(4) && _dice.OneOf(_troubles) is var trouble && (hasId || trouble < Trouble.StorageFails) ? step with { Trouble = trouble, GivesUp = _dice.OneIn(2) } : step;

    private EditRule Edit(string id) => new(id, _rules.Edited(id));

    private Override Override(string id) => new(id, _dice.OneOf(_keys), _rules.Override(id), _dice.OneIn(4) ? null : TimeSpan.FromMinutes(10));

    private Customer One() => new(_dice.OneOf(_keys), _dice.OneOf("gold", "gold", "gold", null, null, "trial"), _dice.OneOf(_ids));

    private Customer Anyone() => _dice.OneIn(2) ? One() : One() with { Rule = null };

    private long Cost() => _dice.OneIn(8) ? _dice.OneOf(500, 900) : _dice.Between(1, _dice.OneOf(4, 60));

    private int Back() => _dice.OneIn(2) ? 0 : _dice.Between(1, 500);

    private RequestId Id() => _dice.OneIn(3)
        ? new("any")
        : new("any") { IsHold = true, Lifetime = TimeSpan.FromMinutes(_dice.OneOf(5, 20, 60)), OnExpiry = _dice.OneOf(Enum.GetValues<OnExpiry>()) };
}
