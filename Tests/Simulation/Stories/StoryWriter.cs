using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Writes the story of a seed.</summary>
internal sealed class StoryWriter
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const long LastRequest = Story.FaultsEnd + (20 * Second);
    private static readonly string[] AllCallers = [.. Story.Silos, .. Story.Programs, .. Story.Programs];

    private readonly Fate _fate;
    private readonly RuleSet _rules;
    private readonly string[] _regions;
    private readonly LimiterSpec[] _callLimits;
    private readonly long _keys;
    private readonly List<Step> _steps = [];
    private readonly string[] _firstSilos;
    private readonly string[] _callers;

    private StoryWriter(ulong seed, SiloMode mode)
    {
        // The scenes need all silos.
        var startsAlone = mode != SiloMode.Awake && seed % 10 is not (0 or 3 or 4 or 5 or 6 or 7 or 9);
        (_firstSilos, _callers) = startsAlone ? (Story.Silos[..1], [.. AllCallers, .. Enumerable.Repeat(Story.Silos[0], 5)]) : (Story.Silos, AllCallers);
        _fate = new(seed);
        _regions = _fate.Between("regions", 0, 9) switch
        {
            < 7 => [],
            < 9 => ["europe"],
            _ => ["europe", "asia"],
        };
        _rules = RuleChoice.Of(_fate, _regions);
        _callLimits = RuleChoice.OfCalls(_fate);
        _keys = _fate.Between("keys", 1, 3);
    }

    private string Caller => _callers[_fate.Between("caller", 0, _callers.Length - 1)];

    private string Key => $"user-{_fate.Between("key", 1, _keys)}";

    private long At
    {
        get
        {
            // Many requests come in bursts, which find the edges of limits.
            var at = _fate.Between("at", 2 * Second, LastRequest);
            return (_fate.Happens("burst", 500) ? at / (2 * Second) * (2 * Second) : at) + _fate.Between("within", 0, Second / 100);
        }
    }

    private int Few => _fate.Happens("none", 300) ? 0 : (int)_fate.Between("few", 1, 400);

    /// <summary>Writes a story. The same seed always has the same story.</summary>
    public static Story Write(ulong seed, SiloMode mode = SiloMode.Awake)
    {
        var writer = new StoryWriter(seed, mode);
        var (requests, fate) = ((int)writer._fate.Between("requests", 500, 1500), writer._fate);

        // Any other fault would excuse a loss in overlapping stops, so half of those stories have none. Nor have some with joins.
        var isCalm = seed % 20 is 3 or 4 or 6 or 7 or 9 || (writer._regions.Length > 0 && fate.Happens("only regions fail", 500))
            || (mode != SiloMode.Awake && seed % 10 == 1);
        writer.Add(isCalm ? 0 : (int)fate.Between("faults", 1, 6), _ => writer.Fault());
        writer.Add(requests, _ => writer.Request());
        writer.Add(requests / 40, _ => writer.Batch());
        writer.Add(requests / 20, writer.Purchase);
        writer.Add(requests / 20, _ => new Borrow(writer.At, writer.Caller, writer.Key, fate.Between("borrowed", Second / 10, 8 * Second)));
        writer.AddWork(requests / 50);
        writer.Add((int)fate.Between("edits", 0, 3), writer.Edit);
        writer.Add(writer._regions.Length == 0 ? 0 : requests / 3, _ => writer.SharedRequest());
        writer.Add(writer._regions.Length == 0 ? 0 : (int)fate.Between("region faults", 0, 2), _ => writer.RegionFault());
        writer.AddScene(seed);
        writer._steps.AddRange(InnocentClients.Write(fate, writer._callers));
        writer.AddJoins();
        writer.AddRivals(mode == SiloMode.Awake ? 0 : 12);
        var hasBacklog = seed % 3 == 2;
        writer._steps.AddRange(hasBacklog ? Backlog.Write(fate, writer._rules.Rules.First(rule => rule.Id == RuleChoice.Aging), () => writer.Caller) : []);
        return new(
            seed,
            writer._rules,
            writer._regions,
            writer._callLimits,
            fate.Happens("small batches", 500) ? 1 : 100,
            fate.Happens("wrong clocks", 300) ? 5 * Second : 0,
            [.. writer._steps.OrderBy(step => step.At)])
        {
            Mode = mode,
            HasPlainCache = fate.Happens("plain cache", 300),
            FirstSilos = writer._firstSilos,
            MaxQueuedBytes = hasBacklog && fate.Happens("little memory", 400) ? fate.Between("memory", 100_000, 300_000) : null,
        };
    }

    private void Add(int count, Func<int, Step> write) => _steps.AddRange(Enumerable.Range(0, count).Select(write));

    /// <summary>Adds work for queues, several items at a time. Some queues are used only once, so that no later call resumes them.</summary>
    private void AddWork(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var (at, caller, key, first) = (At, Caller, _fate.Happens("used once", 500) ? $"once-{i}" : Key, 100 * i);
            Add((int)_fate.Between("items", 1, 10), item => new Enqueue(at, caller, key, first + item));
        }
    }

    /// <summary>
    /// Some stories have a second owner, a broken handover, several stops or a partial fault. By the number of the seed, any range has
    /// all scenes.
    /// </summary>
    private void AddScene(ulong seed) => _steps.AddRange((seed % 10) switch
    {
        0 => new SecondOwner(_fate).AfterAPause(_rules.Rules.Take(RuleChoice.Varied)),
        3 or 9 => BreakHandover.Write(_fate, _rules.Rules.Take(RuleChoice.Varied), isHarmless: seed % 20 == 3),
        4 => FullStop.Write(_fate, [.. _rules.Rules.Take(RuleChoice.Varied)], isKilled: seed % 40 == 14),
        7 when seed % 40 == 27 => SurgingRollout.Write(_fate),
        7 => OverlappingStops.Write(_fate, _rules.Rules.Take(RuleChoice.Varied)),
        5 => new SecondOwner(_fate).DuringACut(),
        6 => PartialFaults.Write(_fate, isAlone: seed % 20 == 6),
        _ => [],
    });

    /// <summary>The second silo joins early enough to fail and leave the first one alone again. The third joins later.</summary>
    private void AddJoins() => _steps.AddRange(Story.Silos[_firstSilos.Length..].Select(
        (silo, i) => new StartSilo(_fate.Between("joins at", 8 * Second, 40 * Second) + (i * 30 * Second), silo)));

    /// <summary>The first silo and a client ask for a new key at once. The client's call starts the grain while the other call waits for storage.</summary>
    private void AddRivals(int keys)
    {
        for (var i = 0; i < keys; i++)
        {
            var ask = new Ask(_fate.Between("rivals at", 3 * Second, 8 * Second), Story.Silos[0], _rules.Rules[i % RuleChoice.Varied].Id, $"new-{i}", 1, 0);
            _steps.AddRange(ask, ask with { Caller = Story.Programs[0] });
        }
    }

    private Ask Request()
    {
        var cost = _fate.Happens("costs more", 200) ? _fate.Between("cost", 2, 5) : 1;
        return _fate.Happens("brings its limit", 100)
            ? new AskInline(At, Caller, Key, cost, _callLimits[_fate.Between("limit", 0, _callLimits.Length - 1)])
            : new Ask(At, Caller, _rules.Rules[(int)_fate.Between("rule", 0, RuleChoice.Varied - 1)].Id, Key, cost, _fate.Happens("waits", 100) ? _fate.Between("wait", 1, 5) * Second : 0);
    }

    private Ask SharedRequest() => new(
        At, _fate.Happens("elsewhere", 500) ? _regions[_fate.Between("region", 0, _regions.Length - 1)] : Caller, RuleChoice.Shared, Key, 1, 0);

    private AskEach Batch()
    {
        var (at, caller, rule) = (At, Caller, _rules.Rules[(int)_fate.Between("rule", 0, RuleChoice.Varied - 1)].Id);
        return new(at, caller, [.. Enumerable.Range(0, (int)_fate.Between("together", 2, 6)).Select(_ => new Ask(at, caller, rule, Key, 1, 0))]);
    }

    private Buy Purchase(int number) => new(
        At, Caller, Key, number, _fate.Between("price", 2, 9), _fate.Happens("settles", 500) ? _fate.Between("settled", 0, 9) : null)
    {
        RepeatedAfter = _fate.Happens("asks again", 300) ? _fate.Between("again", Second, 30 * Second) : null,
    };

    /// <summary>Other numbers for a rule, or another rule.</summary>
    private EditRules Edit(int number)
    {
        var rule = _rules.Rules[(int)_fate.Between("edited", 0, RuleChoice.Varied - 1)];
        return new(
            _fate.Between("edit at", 3 * Second, LastRequest),
            Caller,
            _fate.Happens("new rule", 300) ? LimitBy.TokenBucket($"new-{number}", 1, "1/s", "user") : rule with { Limit = RuleChoice.Change(_fate, rule.Limit) });
    }

    private Fault RegionFault()
    {
        var (at, length) = FaultTime();
        var region = _regions[_fate.Between("region", 0, _regions.Length - 1)];
        return _fate.Happens("crashes", 300) ? new CrashRegion(at, region, length) : new CutOffRegion(at, region, length);
    }

    private (long At, long For) FaultTime() => (_fate.Between("fault at", 3 * Second, Story.FaultsEnd - (25 * Second)), _fate.Between("length", Second, 20 * Second));

    private Fault Fault()
    {
        var (at, length) = FaultTime();
        var silo = Story.Silos[_fate.Between("silo", 0, Story.Silos.Length - 1)];
        return _fate.Between("fault", 0, 6) switch
        {
            0 => new CrashSilo(at, silo, length),
            1 => new StopSilo(at, silo, length),
            2 => new CutOffSilo(at, silo, length),
            3 => new PauseProcess(at, Caller, length) { StopsClock = _fate.Happens("stops the clock", 300) },
            4 => new BreakStorage(at, Few, Few, Few, length),
            _ => new DisturbNetwork(at, Few / 4, Few, length),
        };
    }
}
