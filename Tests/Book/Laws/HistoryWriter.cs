using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Testing.Book.Laws.Steps;

namespace Throttle.Testing.Book.Laws;

/// <summary>Draws the steps of a history.</summary>
internal sealed class HistoryWriter(Dice dice)
{
    private const int Episodes = 40;
    private const int Minute = 60;
    private const int Hour = 60 * Minute;
    private const int Day = 24 * Hour;
    private const int EvictionSeconds = 10 * Minute;

    private static readonly string[] PlanNames = ["free", "free", "pro", "pro", "trial", LimitWriter.Prepaid];

    private readonly LimitWriter _limits = new(dice);
    private readonly List<HistoryStep> _steps = [];
    private readonly List<Rule> _versions = [];
    private readonly Subscriber[] _subscribers = [new("a1", "free", 11), new("a2", "pro", 31), new("b1", "free", 1)];
    private DateTimeOffset _now = History.Start.AddDays(dice.Between(1, 90));

    public History Write()
    {
        _versions.Add(_limits.First());
        var first = new Edit(_versions[0]) { At = _now };
        for (var episode = 0; episode < Episodes; episode++)
        {
            Pass(dice.OneIn(20) ? SecondsToEndOfMonth() : AnySeconds());

            // The last key is idle through most changes.
            AddEpisode(dice.OneOf(0, 0, 0, 0, 1, 1, 2));
        }

        Pass(AnySeconds());
        Array.ForEach(_subscribers, subscriber => Add(new Request(subscriber, 1)));
        return new(first, [.. _steps]);
    }

    private void AddEpisode(int who)
    {
        switch (dice.Between(0, 15))
        {
            case < 6:
                Add(new Request(_subscribers[who], AnyCost()));
                break;
            case < 12:
                AddChange(who);
                break;
            case 12:
                var plan = _versions[0].Plans is null || dice.OneIn(2) ? null : LimitWriter.Prepaid;
                Add(new Purchase(_subscribers[who].Key, dice.OneOf(100, 5000), NewId(), plan));
                break;
            case 13:
                AddHold(who);
                break;
            default:
                AddRefund(who);
                break;
        }
    }

    private void AddChange(int who)
    {
        var key = dice.OneIn(4) ? "a*" : _subscribers[who].Key;
        switch (dice.Between(0, 9))
        {
            case < 4:
                _subscribers[who] = _subscribers[who] with { Plan = dice.OneOf(PlanNames) };
                Add(new Request(_subscribers[who], AnyCost()));
                break;
            case < 6:
                _versions.Add(dice.OneIn(4) ? dice.OneOf([.. _versions]) : _limits.Edited(_versions[^1]));
                Add(new Edit(_versions[^1]));
                break;
            case < 8:
                DateTimeOffset? until = dice.OneIn(3) ? null : _now.AddSeconds(Minute + AnySeconds());
                Add(new SetOverride(AnyOverride(key) with { Until = until }));
                break;
            default:
                Add(new RemoveOverride(key));
                break;
        }
    }

    private void AddHold(int who)
    {
        var id = new RequestId(NewId()) { IsHold = true, Lifetime = RequestId.MaxLifetime };
        var cost = AnyCost();
        Add(new Request(_subscribers[who], cost, id));
        AddInterlude(who, dice.OneOf(0, 20 * Minute));
        Add(new SettleHold(id.Text, dice.OneOf(0, cost / 2, cost, 2 * cost)));
    }

    private void AddRefund(int who)
    {
        var request = new Request(_subscribers[who], dice.OneOf(10, 60, 400), new(NewId()));
        Add(request);
        if (dice.OneIn(4))
        {
            Add(request);
        }

        var refund = new RefundById(request.Id!.Text, request.Cost / dice.OneOf(1, 1, 2));
        for (var times = dice.OneOf(1, 1, 2); times > 0; times--)
        {
            AddInterlude(who, dice.OneOf(0, 2 * Hour));
            Add(refund);
        }
    }

    private void AddInterlude(int who, int seconds)
    {
        if (!dice.OneIn(3))
        {
            AddChange(who);
        }

        Pass(seconds);
    }

    /// <summary>Lets time pass, with looks and an eviction at some point of it.</summary>
    private void Pass(int seconds)
    {
        var before = dice.Between(0, seconds);
        AddView();
        _now = _now.AddSeconds(before);
        if (seconds > EvictionSeconds && dice.OneIn(4))
        {
            Add(new Evict(dice.OneOf(Eviction.Sweep, Eviction.Sweep, Eviction.Restart, Eviction.FullRestart)));
            _now = _now.AddSeconds(EvictionSeconds);
        }

        AddView();
        _now = _now.AddSeconds(seconds - before);
    }

    private void AddView()
    {
        if (dice.OneIn(2))
        {
            Add(new View(dice.OneOf(_subscribers) with { Plan = dice.OneOf(PlanNames) }, dice.OneOf(Enum.GetValues<ViewKind>())));
        }
    }

    private void Add(HistoryStep step)
    {
        _now = _now.AddMilliseconds(dice.Between(1000, 1500));
        _steps.Add(step with { At = _now, Caller = dice.Between(0, 3) });
    }

    private KeyOverride AnyOverride(string key) => _versions[^1].Plans is not null && dice.OneIn(4)
        ? KeyOverride.OfPlan(History.RuleId, key, dice.OneOf("default", "pro", "trial", LimitWriter.Prepaid), EditNote.Program)
        : new(History.RuleId, key, _limits.Override(_versions[^1]), EditNote.Program);

    private string NewId() => $"id-{_steps.Count}";

    private long AnyCost() => dice.OneOf(1, 1, 30, 100, 400, 600, 1000, 3000);

    private int AnySeconds() => dice.Between(0, dice.OneOf(5, Minute, Hour, 12 * Hour, Day, 4 * Day, 4 * Day, 20 * Day));

    /// <summary>Returns the time until the month has ended in some time zones.</summary>
    private int SecondsToEndOfMonth()
    {
        var end = new DateTimeOffset(_now.Year, _now.Month, 1, 0, 0, 0, TimeSpan.Zero).AddMonths(1);
        return Math.Max(0, (int)(end - _now).TotalSeconds + dice.Between(-3 * Hour, 6 * Hour));
    }
}
