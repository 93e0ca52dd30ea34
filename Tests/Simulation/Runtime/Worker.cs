using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Does the queued work that a silo delivers. This takes some time, and sometimes the work must be tried again.</summary>
internal sealed class Worker(Silo silo) : IWorkProcessor
{
    private Timeline Timeline => silo.Cluster.Timeline;

    public bool CanProcess(Rule rule) => true;

    public async ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
    {
        var (name, attempt) = ($"work {delivery.Work.Id} of {delivery.Key}", new Attempt(silo, delivery.Rule.Id, delivery.Key, delivery.Work.Id, Timeline.Now));
        silo.Cluster.Deliveries.Add(attempt);
        Timeline.Note($"{silo}: {name} begins");
        try
        {
            await Task.Delay(TimeSpan.FromTicks(Timeline.Fate.Between(name, 0, TimeSpan.TicksPerSecond / 5)), silo.Clock, cancellationToken);
            attempt.Result = ResultOf(delivery.Rule, name);
            Timeline.Note($"{silo}: {name} is {(attempt.IsDone ? "done" : "not done")}");
            return attempt.Result.Value;
        }
        finally
        {
            attempt.To = Timeline.Now;
        }
    }

    /// <summary>Under a rule with a max-age, the receiver also refuses work for good, and asks for pauses.</summary>
    private WorkResult ResultOf(Rule rule, string name)
    {
        var answers = silo.Cluster.FixedAnswers.FindAll(answer => answer.Rule == rule.Id && Timeline.Now < answer.Until);
        if (answers.Count > 0)
        {
            return answers[^1].Answer;
        }

        var ages = rule.Limit is QueueSpec { MaxAgeTicks: not null };
        return !Timeline.Fate.Happens(name, ages ? 250 : 100) ? WorkResult.Done : (ages ? Timeline.Fate.Between(name, 0, 3) : 0) switch
        {
            1 => WorkResult.Failed("It will never work."),
            2 => WorkResult.Retry("Come back later.", TimeSpan.FromSeconds(Timeline.Fate.Between(name, 1, 12))),
            _ => WorkResult.Retry("It did not work."),
        };
    }
}
