using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Stories.Outages;

/// <summary>An edit of the concurrency of a rule, which also pauses or resumes it.</summary>
internal sealed record EditDelivery(long At, string Caller, Rule Rule, int Concurrency, bool IsPaused) : Step(At)
{
    public override bool Do(Run run)
    {
        var deliver = Rule.Deliver! with { Concurrency = Concurrency, Paused = IsPaused };
        return new EditRules(At, Caller, Rule with { Deliver = deliver }).Do(run);
    }

    public override string ToString() => $"{Caller} {(IsPaused ? "pauses" : "resumes")} '{Rule.Id}' with a concurrency of {Concurrency}";
}
