using Throttle.Core.Queues;

namespace Throttle.Tests.Simulation.Stories.Outages;

/// <summary>The receiver gives the same answer to all work for a while.</summary>
internal sealed record FixAnswer(long At, WorkResult Answer, long For) : Step(At)
{
    public override bool Do(Run run)
    {
        run.Cluster.FixedAnswers.Add((OutageWriter.Queue, At + For, Answer));
        return true;
    }

    public override string ToString() => $"for {Run.Seconds(For)}, the receiver answers {Answer.Kind}, with a pause of {Answer.RetryAfter}";
}
