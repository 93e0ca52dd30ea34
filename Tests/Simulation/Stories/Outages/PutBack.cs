using Throttle.Core.Queues;

namespace Throttle.Tests.Simulation.Stories.Outages;

/// <summary>An operator lists the dead letters of a key, and puts one of them back. The calls may fail.</summary>
/// <param name="At">The instant in ticks since the beginning.</param>
/// <param name="Caller">The name of the process that asks.</param>
/// <param name="Key">The key of the queue.</param>
/// <param name="Percent">The place of the letter in the list, from 0 for the oldest to 99.</param>
internal sealed record PutBack(long At, string Caller, string Key, int Percent) : Step(At)
{
    public override bool Do(Run run) =>
        run.Ready(Caller) is { } node && run.Watch(run.FirstOfAsync(node, PutBackAsync(node.Get<IWorkQueues>())));

    public override string ToString() => $"{Caller} puts back the dead letter at {Percent} % of the list of '{Key}'";

    private async Task<WorkItem?> PutBackAsync(IWorkQueues queues)
    {
        var letters = await queues.ReadDeadLettersAsync(OutageWriter.Queue, Key).ToListAsync();
        var letter = letters.ElementAtOrDefault(letters.Count * Percent / 100);
        if (letter is not null)
        {
            await queues.PutBackAsync(OutageWriter.Queue, Key, letter.Id);
        }

        return letter;
    }
}
