using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories.Outages;

/// <summary>Writes a story of concurrent deliveries, whose receiver has outages, and whose operator pauses and retries them.</summary>
internal sealed class OutageWriter(Fate fate)
{
    /// <summary>The rule of the queues.</summary>
    public const string Queue = "outage";

    private const string Total = "outage-total";
    private const int Keys = 3;
    private const long Second = TimeSpan.TicksPerSecond;
    private const long Recovery = Story.FaultsEnd + (25 * Second);
    private static readonly string[] Callers = [.. Story.Silos, .. Story.Programs];

    private string Caller => Callers[fate.Between("caller", 0, Callers.Length - 1)];

    private string Key => $"hook-{fate.Between("key", 1, Keys)}";

    private long At => fate.Between("at", 2 * Second, Story.FaultsEnd);

    private int Concurrency => fate.Happens("one at a time", 250) ? 1 : (int)fate.Between("concurrency", 2, 8);

    /// <summary>Keeps the faults of a story and a few requests, which give the handovers something to move. It replaces the rest.</summary>
    public static Story Rewrite(Story story)
    {
        var writer = new OutageWriter(new(Fate.Mix(story.Seed, Queue)));
        var rule = writer.ChooseQueue();
        var kept = story.Steps.Where(step => step is Fault or StartSilo or AskInnocently);
        Step[] steps = [.. kept, .. writer.WriteWork(), .. writer.WriteOutages(), .. writer.WriteEdits(rule), .. writer.WriteRetries()];
        var rewritten = story with
        {
            Rules = new([.. story.Rules.Rules, rule, writer.ChooseTotal()]),

            // The other stories have small items.
            MaxQueuedBytes = story.MaxQueuedBytes * 8,
        };
        return rewritten.WithSteps([.. steps.Concat(writer.WriteRestarts()).OrderBy(step => step.At)]);
    }

    private Rule ChooseQueue() => LimitBy.Queue(Queue, fate.Between("capacity", 20, 200), $"{fate.Between("drain", 10, 80)}/s", "user") with
    {
        Durability = fate.Happens("in memory", 300) ? Durability.Memory : Durability.Persisted,
        Deliver = new()
        {
            Attempts = (int)fate.Between("attempts", 1, 3),
            Backoff = TimeSpan.FromMilliseconds(fate.Between("backoff", 1, 500)),
            Concurrency = Concurrency,
            Retention = TimeSpan.FromMinutes(3),
            CountsAgainst = fate.Happens("counts against", 600) ? Total : null,
        },
    };

    private Rule ChooseTotal()
    {
        var rate = fate.Between("total rate", 15, 30);
        var rule = fate.Happens("total is a window", 300)
            ? LimitBy.SlidingLog(Total, rate, "1s")
            : LimitBy.TokenBucket(Total, fate.Between("total burst", 2, 10), $"{rate}/s");
        return RuleChoice.Stored(fate, rule) with { OnError = fate.Happens("total fails open", 700) ? OnError.Allow : OnError.Deny };
    }

    /// <summary>The dead letters of the first key need pages because of their number, those of the second because of their size.</summary>
    private IEnumerable<Step> WriteWork() =>
    [
        .. WriteWork("hook-1", fate.Between("small items", 150, 260), mostBytes: 10),
        .. WriteWork("hook-2", fate.Between("large items", 30, 60), mostBytes: 60_000),
        .. WriteWork("hook-3", fate.Between("few items", 10, 40), mostBytes: 1_000),
    ];

    private IEnumerable<Step> WriteWork(string key, long items, int mostBytes)
    {
        for (var item = 0; item < items; item++)
        {
            var at = (fate.Between("burst", 1, 12) * 3 * Second) + fate.Between("within", 0, Second / 2);
            yield return new Enqueue(at, Caller, key, item) { Rule = Queue, Bytes = (int)fate.Between("payload", 0, mostBytes) };
        }
    }

    private IEnumerable<Step> WriteOutages()
    {
        var length = fate.Between("outage", 10 * Second, 60 * Second);
        yield return new FixAnswer(fate.Between("outage at", 0, 10 * Second), WorkResult.Failed("It was not found."), length);
        for (var left = fate.Between("refusals", 0, 4); left > 0; left--)
        {
            var answer = WorkResult.Retry("Come back later.", TimeSpan.FromSeconds(fate.Between("retry after", 0, 4)));
            yield return new FixAnswer(At, answer, fate.Between("refusal", Second / 10, 2 * Second));
        }

        yield return new FixAnswer(Recovery, WorkResult.Done, Story.End - Recovery);
    }

    private IEnumerable<Step> WriteEdits(Rule rule)
    {
        for (var left = fate.Between("edits", 0, 3); left > 0; left--)
        {
            var edit = new EditDelivery(At, Caller, rule, Concurrency, IsPaused: fate.Happens("paused", 600));
            yield return edit;
            yield return edit with { At = edit.At + fate.Between("pause", Second / 10, 8 * Second), IsPaused = false };
        }

        // Any of those edits may fail, and leave the rule paused.
        yield return new EditRules(Recovery, Story.Programs[0], rule) { IsRepeated = true };
    }

    /// <summary>A late rolling restart interrupts the last retry, and makes the last list of dead letters come from storage.</summary>
    private IEnumerable<Step> WriteRestarts() => fate.Happens("late restart", 500)
        ? Story.Silos.Select((silo, i) => new StopSilo(Recovery + ((2 + (6 * i)) * Second), silo, 3 * Second))
        : [];

    private IEnumerable<Step> WriteRetries()
    {
        for (var left = fate.Between("put-backs", 0, 12); left > 0; left--)
        {
            yield return new PutBack(At + (30 * Second), Caller, Key, (int)fate.Between("letter", 0, 99));
        }

        for (var left = fate.Between("retries", 0, 4); left > 0; left--)
        {
            yield return new RetryAll(At, Caller, fate.Happens("one key", 500) ? Key : null);
        }

        if (fate.Happens("last retry", 600))
        {
            yield return new RetryAll(Recovery + Second, Story.Programs[0], Key: null);
        }
    }
}
