using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Replaces the steps of a story with a <see cref="Scene"/>. The seed still decides how long each message takes.</summary>
internal static class SceneWriter
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long Second = TimeSpan.TicksPerSecond;
    private const int Burst = 12;
    private static readonly Rule Leak = LimitBy.LeakyBucket("scene-leak", Burst, "2/s", "user");
    private static readonly Rule Window = LimitBy.FixedWindow("scene-window", Burst, "10s", "user") with { OnError = OnError.Deny };
    private static readonly Rule StoredWindow = Window with { Id = "scene-stored", Durability = Durability.Persisted };
    private static readonly Rule LongWindow = LimitBy.FixedWindow("scene-long", Burst, "1m", "user") with
    {
        OnError = OnError.Deny,
        Durability = Durability.Memory,
    };

    private static readonly Rule Spacing = InnocentClients.Rules.Single(rule => rule.Id == "plain-spacing");
    private static readonly Rule Tokens = InnocentClients.Rules.Single(rule => rule.Id == "plain-tokens");

    public static Story Rewrite(Story story, Scene scene)
    {
        var steps = scene switch
        {
            Scene.SlowClockRestores => SlowClockRestores(),
            Scene.FrozenOwner => FrozenOwner(),
            Scene.SlowClockCrashes => LastSiloCrashes(lastOffset: -8 * Second, nextOffset: -8 * Second),
            Scene.FastClockCrashes => LastSiloCrashes(lastOffset: 8 * Second, nextOffset: 0),
            Scene.WindowAfterHeartbeat => WindowAfterHeartbeat(lastOffset: -20 * Second),
            Scene.SlowClockAfterCrash => WindowAfterHeartbeat(lastOffset: 0),
            _ => PausedGateway(),
        };
        return story.WithSteps([.. steps.OrderBy(step => step.At)]) with
        {
            Rules = new([.. story.Rules.Rules, Leak, Window, StoredWindow, LongWindow]),
            MostClockOffset = 0,
            FirstSilos = scene is Scene.FrozenOwner or Scene.PausedGateway ? Story.Silos : Story.Silos[..1],
        };
    }

    private static Step[] SlowClockRestores() =>
    [
        new Ask(9_900 * Millisecond, "client-1", Leak.Id, "greedy", Burst, MaxWait: 0),
        new BreakHandover(9_940 * Millisecond, "GetLosses", IsAnswer: true, Skipped: 0, BreakHandover.Mishap.Late, 100 * Millisecond),
        new StartSilo(9_950 * Millisecond, "silo-2"),
        new PauseProcess(9_990 * Millisecond, "silo-2", For: 1_500 * Millisecond),
        new StopSilo(10 * Second, "silo-1", For: 20 * Second),
        new StartSilo(11_300 * Millisecond, "silo-3") { ClockOffset = -7 * Second },
        new Ask(13_000 * Millisecond, "client-1", Leak.Id, "greedy", Burst, MaxWait: 0),
    ];

    private static Step[] FrozenOwner() =>
    [
        .. AskAll(20 * Second, Spacing),
        new PauseProcess(20_700 * Millisecond, "silo-3", For: 8 * Second) { StopsClock = true },

        // In the very instant of waking, a call can overtake the time signal.
        .. AskAll(28_701 * Millisecond, Spacing),
    ];

    private static Step[] PausedGateway() =>
    [
        .. AskAll(5 * Second, Tokens),
        new PauseProcess(6 * Second, "silo-2", For: 19 * Second),
        .. AskAll(14 * Second, Spacing),
        .. AskAll(26 * Second, Spacing),
    ];

    private static Step[] LastSiloCrashes(long lastOffset, long nextOffset) =>
    [
        new StartSilo(2 * Second, "silo-2") { ClockOffset = lastOffset },
        new StopSilo(5 * Second, "silo-1", For: 30 * Second),
        .. UseWindows(9_800 * Millisecond),
        .. UseWindows(10_200 * Millisecond),
        .. UseWindows(20_200 * Millisecond),
        new CrashSilo(21 * Second, "silo-2", For: 14 * Second),
        new StartSilo(22 * Second, "silo-3") { ClockOffset = nextOffset },
        .. UseWindows(28_500 * Millisecond),
    ];

    private static Step[] WindowAfterHeartbeat(long lastOffset) =>
    [
        new StartSilo(2_600 * Millisecond, "silo-2") { ClockOffset = lastOffset },
        new StopSilo(5 * Second, "silo-1", For: 110 * Second),
        new Ask(59_900 * Millisecond, "client-1", LongWindow.Id, "greedy", Burst, MaxWait: 0),
        new Ask(60_200 * Millisecond, "client-1", LongWindow.Id, "greedy", Burst, MaxWait: 0),
        new CrashSilo(60_400 * Millisecond, "silo-2", For: 55 * Second),
        new StartSilo(76 * Second, "silo-3") { ClockOffset = -20 * Second },
        new Ask(100 * Second, "client-1", LongWindow.Id, "greedy", Burst, MaxWait: 0),
    ];

    private static Step[] UseWindows(long at) =>
    [
        new Ask(at, "client-1", Window.Id, "greedy", Burst, MaxWait: 0),
        new Ask(at, "client-1", StoredWindow.Id, "greedy", Burst, MaxWait: 0),
    ];

    /// <summary>Asks for so many keys at once that each silo has some, and that they travel in batches.</summary>
    private static IEnumerable<Step> AskAll(long at, Rule rule) =>
        Enumerable.Range(0, 30).Select(key => new AskInnocently(at, "client-1", rule, $"steady-{key}", IsInline: false));
}
