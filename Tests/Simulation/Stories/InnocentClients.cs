using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Writes the requests of new clients, and of steady ones below their limits.</summary>
internal static class InnocentClients
{
    /// <summary>The pause that the limits without a burst need between two requests.</summary>
    public const long LongestInterval = 2 * Second;

    private const long Second = TimeSpan.TicksPerSecond;
    private const int FirstInline = 6;
    private const int NewKeys = 40;

    /// <summary>Each algorithm with the default settings, and one rule that fails closed.</summary>
    public static Rule[] Rules { get; } =
    [
        LimitBy.SlidingLog("fails-closed", 30, "40s", "user") with { OnError = OnError.Deny },
        LimitBy.Spacing("plain-spacing", "2s", 1, "user"),
        LimitBy.Queue("plain-queue", 10, "1/s", "user"),
        LimitBy.Credits("plain-credits", 100, 100, "user"),
        LimitBy.FairShare("plain-share", "30/m", 30, "member", "user"),
        LimitBy.Concurrency("plain-leases", 30, "40s", "user"),
        LimitBy.TokenBucket("plain-tokens", 30, "30/m", "user"),
        LimitBy.Gcra("plain-gcra", "30/m", 30, "user"),
        LimitBy.LeakyBucket("plain-leak", 30, "30/m", "user"),
        LimitBy.FixedWindow("plain-fixed", 30, "1m", "user"),
        LimitBy.SlidingLog("plain-log", 30, "1m", "user"),
        LimitBy.SlidingWindow("plain-sliding", 30, "30s", "user"),
    ];

    public static IEnumerable<Step> Write(Fate fate, string[] callers)
    {
        for (var number = 0; number < NewKeys; number++)
        {
            yield return Ask(fate.Between("newcomer at", 2 * Second, Story.FaultsEnd), number % Rules.Length, $"newcomer-{number}");
        }

        for (var at = 2 * Second; at < Story.FaultsEnd; at += 12 * Second)
        {
            for (var rule = 0; rule < Rules.Length; rule++)
            {
                yield return Ask(at + fate.Between("steady at", 0, Second), rule, $"steady-{rule}");
            }

            // These buckets are new, but the steady keys have opened their shards.
            for (var key = 1; key < Rules.Length; key++)
            {
                if (fate.Happens("steady under another rule", 250))
                {
                    yield return Ask(at + (3 * Second), 0, $"steady-{key}");
                }
            }
        }

        // By now, the presumption after an early loss is over.
        for (var at = Story.FaultsEnd; at < Story.End - (20 * Second); at += 4 * Second)
        {
            yield return new AskInnocently(at, Story.Programs[0], Rules[0], $"latecomer-{at / Second}", IsInline: false);
        }

        AskInnocently Ask(long at, int rule, string key)
        {
            var caller = callers[fate.Between("innocent caller", 0, callers.Length - 1)];
            return new(at, caller, Rules[rule], key, IsInline: rule >= FirstInline && fate.Happens("innocent inline", 300));
        }
    }
}
