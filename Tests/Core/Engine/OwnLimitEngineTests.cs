using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

/// <summary>The engine contract, in process, under rules whose callers can have different limits. No caller of these tests has one.</summary>
[Trait("Category", "Exhaustive")]
public sealed class OwnLimitEngineTests : EngineContract
{
    protected override Task<EngineHarness> StartAsync(params Rule[] rules) =>
        Task.FromResult<EngineHarness>(new LocalHarness(Array.ConvertAll(rules, WithPlan)));

    private static Rule WithPlan(Rule rule) => rule.Plans is not null || rule.Limit is QueueSpec or FairShareSpec
        ? rule
        : rule with { Plans = new("nobody-has-this", [new("other", new TokenBucketSpec(7, new(7, TimeSpan.TicksPerSecond)))]) };
}
