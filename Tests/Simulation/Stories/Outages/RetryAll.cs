using Throttle.Core.Queues;
using Throttle.Grains.Queues;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories.Outages;

/// <summary>An operator retries all dead letters, and repeats the call until it has an answer.</summary>
/// <param name="At">The instant in ticks since the beginning.</param>
/// <param name="Caller">The name of the process that asks.</param>
/// <param name="Key">The key of the queue; null for all keys.</param>
internal sealed record RetryAll(long At, string Caller, string? Key) : Step(At)
{
    /// <summary>The name in the summary for a retry while storage has pages of dead letters.</summary>
    public const string OfPages = "RetryOfPages";

    public override bool Do(Run run)
    {
        var queues = run.Cluster.Disk.Records.Where(record => record.Key.State == "work");
        if (queues.Any(queue => Wire.Read<WorkRecord>(queue.Value.Bytes).LetterPages is not null))
        {
            run.Count(OfPages);
        }

        var hasRecovered = run.Cluster.FixedAnswers.Exists(answer => answer.Until >= Story.End);
        run.Work[OutageWriter.Queue].MustEndEmpty |= hasRecovered && Key is null;
        return run.Watch(run.RepeatAsync<object>(Caller, $"{this}", async node => await RetryAsync(node.Get<IWorkQueues>())));
    }

    public override string ToString() => $"{Caller} retries the dead letters of {Key ?? "all keys"}";

    private ValueTask<long> RetryAsync(IWorkQueues queues) =>
        Key is null ? queues.RetryDeadLettersAsync(OutageWriter.Queue) : queues.RetryDeadLettersAsync(OutageWriter.Queue, Key);
}
