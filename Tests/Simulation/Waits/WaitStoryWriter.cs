using System.Security.Cryptography;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Waits;

/// <summary>Draws a story from its seed.</summary>
internal sealed class WaitStoryWriter(ulong seed)
{
    // The algorithms from this number on make nobody wait.
    private const int FirstWithoutWait = 11;
    private const int Algorithms = 14;

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(30);

    // Neighbouring seeds of Random start with similar numbers, so the seed is scattered first.
    private readonly Random _random = new(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));

    private readonly WaitEngine _engine = (WaitEngine)(seed % 4);

    public WaitStory Write() => (seed / 4 % 5) switch
    {
        0 => WriteBatch(),
        1 => WriteLongWait(),
        _ => WriteCrowd(),
    };

    private static ThrottleRequest RequestOf(int user, long cost, TimeSpan maxWait) =>
        new([("user", $"u{user}"), ("team", $"t{user / 2}")], cost, maxWait);

    private static bool TakesOnePermit(Rule rule) => rule.Limit is SpacingSpec or QueueSpec;

    /// <summary>Callers of several keys, costs and kinds, some of which give up.</summary>
    private WaitStory WriteCrowd()
    {
        var rules = DrawRules(Algorithms);
        var callers = Enumerable.Range(0, _random.Next(20, 80)).Select(number => DrawCaller(number, rules)).ToArray();
        if (OneIn(4) && !rules[0].Limit.HasLockout && rules[0].Limit is TokenBucketSpec { Debt: 0 } or FixedWindowSpec or SlidingLogSpec)
        {
            var target = OneIn(2) ? LimitBy.Credits("extra", 20, 20) : LimitBy.SlidingLog("extra", 4, "7s");
            rules = [rules[0] with { Overflow = "extra" }, .. rules[1..], target with { Key = rules[0].Key, OnlyByName = true }];
        }

        return new(_engine, rules, callers);
    }

    private WaitStory WriteBatch()
    {
        var rules = DrawRules(FirstWithoutWait);
        var request = RequestOf(0, rules.Any(TakesOnePermit) ? 1 : _random.Next(1, 3), LongWait);

        // A caller that waits itself holds its lease meanwhile, which the earliest schedule would not.
        var reserves = OneIn(2) && !rules.Any(rule => rule.Limit is ConcurrencySpec);
        var works = Milliseconds(100, 1000);
        var callers = Enumerable.Range(0, _random.Next(30, 60))
            .Select(_ => new Caller(TimeSpan.Zero, request) { Process = DrawProcess(), Reserves = reserves, Works = works });

        var story = new WaitStory(_engine, rules, [.. callers]) { IsBatch = true };
        if (_engine != WaitEngine.RestartingSilos)
        {
            return story;
        }

        // A restart takes time, in which no lease is handed on. So every second such batch has a stall instead.
        story = story with { Engine = WaitEngine.Silos };
        return seed / 20 % 2 == 0 ? WithStall(story) : story;
    }

    /// <summary>A caller that waits itself would have to notice the stall itself.</summary>
    private WaitStory WithStall(WaitStory story)
    {
        var rule = OneIn(3) ? story.Rules[0].Id : null;
        var callers = story.Callers.Select(caller => caller with { Reserves = false, Request = caller.Request with { Rule = rule } });
        var engine = OneIn(3) ? WaitEngine.InProcess : story.Engine;
        return story with { Engine = engine, Callers = [.. callers], Stall = Milliseconds(50, 3500) };
    }

    /// <summary>One user waits for minutes. Others come in between, when the shared rule has room.</summary>
    private WaitStory WriteLongWait()
    {
        var shared = DrawRule("shared", _random.Next(Algorithms), period: 2) with { Key = [] };
        var own = LimitBy.SlidingLog("own", 1, "1m", "user");
        var reserves = OneIn(2) && shared.Limit is not ConcurrencySpec;
        var waiting = Enumerable.Range(0, 5)
            .Select(number => new Caller(TimeSpan.FromSeconds(number == 0 ? 0 : 8), RequestOf(0, 1, LongWait)) { Reserves = reserves });
        var others = Enumerable.Range(1, 8).Select(user =>
            new Caller(TimeSpan.FromSeconds((30 * user) - 10), RequestOf(user, 1, OneIn(2) ? LongWait : TimeSpan.Zero))
            {
                Process = DrawProcess(),
                IsInnocent = true,
            });
        return new(_engine, OneIn(2) ? [shared, own] : [own, shared], [.. waiting, .. others]);
    }

    private Caller DrawCaller(int number, Rule[] rules)
    {
        var cost = rules.Any(TakesOnePermit) ? 1 : _random.Next(1, rules.Any(rule => rule.Limit is TokenBucketSpec { Debt: > 0 }) ? 6 : 4);
        var request = RequestOf(_random.Next(4), cost, OneIn(6) ? TimeSpan.Zero : Milliseconds(500, 60_000)) with
        {
            Rule = OneIn(6) ? rules[_random.Next(rules.Length)].Id : null,
            Id = OneIn(4) ? new($"call-{number}") : null,
        };
        return new(OneIn(2) ? TimeSpan.FromSeconds(10 * _random.Next(3)) : Milliseconds(0, 25_000), request)
        {
            Process = DrawProcess(),
            Reserves = OneIn(2),
            CancelsAfter = OneIn(5) ? Milliseconds(0, 10_000) : null,
            Works = Milliseconds(100, 1000),
        };
    }

    private Rule[] DrawRules(int algorithms) =>
        [.. Enumerable.Range(0, _random.Next(2, 4)).Select(number => DrawRule($"r{number}", _random.Next(algorithms), _random.Next(1, 9)))];

    /// <summary>Draws a rule that allows a few permits in a period of some seconds.</summary>
    private Rule DrawRule(string id, int algorithm, int period)
    {
        var limit = _random.Next(3, 9);
        var rate = $"{limit}/{period}s";
        var window = $"{period}s";
        var rule = algorithm switch
        {
            0 => LimitBy.TokenBucket(id, _random.Next(3, 9), rate),
            1 => LimitBy.TokenBucket(id, 3, rate) with { Limit = new TokenBucketSpec(3, Rate.Parse(rate)) { Debt = 2 } },
            2 => LimitBy.Gcra(id, rate, 3),
            3 => LimitBy.LeakyBucket(id, limit, rate),
            4 => LimitBy.FixedWindow(id, limit, window),
            5 => LimitBy.FixedWindow(id, limit, window) with
            {
                Limit = new FixedWindowSpec(limit, period * TimeSpan.TicksPerSecond) { Anchor = WindowAnchor.FirstUse },
            },
            6 => LimitBy.SlidingLog(id, limit, window),
            7 => LimitBy.SlidingWindow(id, limit, window),
            8 => LimitBy.Spacing(id, $"{period * 100}ms", 1000),
            9 => LimitBy.Queue(id, 1000, rate),
            10 => LimitBy.Concurrency(id, limit, "5s"),
            11 => LimitBy.Credits(id, 60, 60),
            12 => LimitBy.FairShare(id, rate, limit, "user"),
            _ => LimitBy.SlidingLog(id, limit, window).WithLockout(TimeSpan.FromSeconds(3)),
        };
        string[] key = _random.Next(3) switch { 0 => [], 1 => ["team"], _ => [rule.Limit is FairShareSpec ? "team" : "user"] };
        var durability = OneIn(2) || rule.Limit is CreditsSpec ? Durability.Persisted : Durability.Memory;
        return rule with { Key = [.. key.Select(attribute => new KeyPart(attribute))], Durability = durability, OnError = OnError.Deny };
    }

    // Only the client outlives a restart.
    private int DrawProcess() => _engine == WaitEngine.RestartingSilos ? 0 : _random.Next(3);

    private bool OneIn(int cases) => _random.Next(cases) == 0;

    private TimeSpan Milliseconds(int least, int most) => TimeSpan.FromMilliseconds(_random.Next(least, most));
}
