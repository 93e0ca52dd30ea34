using Throttle.Core.Limiters;
using Throttle.Testing.Book.Steps;

namespace Throttle.Testing.Book;

/// <summary>Draws a sequence. Each seed leaves some kinds of steps out, so that the others meet more often.</summary>
internal sealed class SequenceWriter
{
    private const int Length = 60;
    private const int Episodes = 5;

    private readonly Dice _dice;
    private readonly RuleWriter _rules;
    private readonly string[] _ids;
    private readonly string[] _keys;
    private readonly CallWriter _calls;

    public SequenceWriter(ulong seed)
    {
        _dice = new(seed);
        _rules = new(_dice);
        _ids = _dice.OneOf<string[]>([RuleWriter.Wallet], [RuleWriter.Monthly], [RuleWriter.Wallet, RuleWriter.Monthly], [RuleWriter.Wallet, RuleWriter.Monthly, RuleWriter.Bonus]);
        _keys = _dice.OneIn(3) ? [$"a{seed}", $"b{seed}"] : [$"a{seed}"];
        _calls = new(_dice, _ids, _keys, [.. Enum.GetValues<Trouble>().Where(trouble => trouble == Trouble.None || _dice.OneIn(3))]);
    }

    public BookSequence Write()
    {
        var first = Array.ConvertAll(_ids, _rules.Usual);
        var kinds = Calls().Concat(Events()).Where((_, i) => i < 3 || !_dice.OneIn(3)).SelectMany(kind => Enumerable.Repeat(kind.Draw, kind.Weight)).ToArray();
        var steps = Enumerable.Range(0, Length).Select(_ => _dice.OneOf(kinds)() with { Caller = _dice.Between(0, 3) }).ToList();
        if (_dice.OneIn(8))
        {
            // So many ids do not fit into the record of their bucket.
            var customer = _calls.One();
            BookStep Crowd(int _) => _calls.Troubled(new Rush(customer, _dice.Between(30, 90), 2, _calls.Id(), _dice.OneOf(0, 50)));
            steps.InsertRange(_dice.Between(0, Length / 2), [new Refund(customer, 1000, HasId: false), .. Enumerable.Range(0, 4).Select(Crowd)]);
        }

        var (audit, episodes) = (Audit(), new EpisodeWriter(_dice, _rules, _calls));
        for (var i = 0; i < Episodes; i++)
        {
            steps.InsertRange(_dice.Between(0, steps.Count), episodes.Write().Select(step => step with { Caller = _dice.Between(0, 3) }));
        }

        BookStep[] payers = [.. episodes.WriteTrial(new($"t{_keys[0]}", "gold", _ids[0])), .. episodes.WriteOverflow(_keys[0])];
        return new(_rules.HasTokenBuckets, first, [.. steps, .. audit, .. payers]);
    }

    private (int Weight, Func<BookStep> Draw)[] Calls() =>
    [
        (5, () => new Look(_calls.Anyone() with { Rule = null })),
        (4, () => _calls.Troubled(new Transfer(_calls.One(), _dice.OneOf(50, 700, 5000)))),
        (4, () => _calls.Troubled(new Acquire(_calls.Anyone(), _calls.Cost(), null), hasId: false)),
        (9, () => _calls.Troubled(new Acquire(_calls.Anyone(), _calls.Cost(), _calls.Id()))),
        (3, () => _calls.Troubled(new AcquireAgain(_calls.Back()))),
        (7, () => _calls.Troubled(new Settle(_calls.Back(), _dice.OneOf(0, 50, 100, 150, 900)))),
        (3, () => _calls.Troubled(new ReturnDecision(_calls.Back()), hasId: false)),
        (2, () => _calls.Troubled(new Transfer(_calls.One(), -_dice.OneOf(10, 250, 4000)))),
        (2, () => _calls.Troubled(new TransferAgain(_calls.One(), _calls.Back(), _dice.OneOf(1, 1, 2, -1)))),
        (2, () => _calls.Troubled(new Refund(_calls.One(), _calls.Cost(), HasId: false), hasId: false)),
        (2, () => _calls.Troubled(new Refund(_calls.One(), _calls.Cost(), HasId: true))),
        (1, () => _calls.Troubled(new RefundAgain(_calls.One(), _calls.Back()))),
        (1, () => _calls.Troubled(new Reset(_calls.One(), _dice.OneIn(2)))),
        (2, () => _calls.Troubled(new Rush(_calls.Anyone(), _dice.Between(2, 8), _calls.Cost(), _calls.Id(), _dice.OneOf(0, 2)))),
        (1, () => _calls.Troubled(new Rush(_calls.Anyone(), _dice.Between(2, 8), _calls.Cost(), null, _dice.OneOf(0, 2)), hasId: false)),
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

    private EditRule Edit(string id) => new(id, _rules.Edited(id));

    private Override Override(string id) => new(id, _dice.OneOf(_keys), _rules.Override(id), _dice.OneIn(4) ? null : TimeSpan.FromMinutes(10));
}
