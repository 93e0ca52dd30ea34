using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Core.Engine;

namespace Throttle.Tests.Core.Regions;

/// <summary>The engine contract, in a process that is a region: what is counted for others changes no answer.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RegionEngineTests : EngineContract
{
    protected override Task<EngineHarness> StartAsync(params Rule[] rules) =>
        Task.FromResult<EngineHarness>(new LocalHarness(Array.ConvertAll(rules, Shared), regionCounts: new("eu", 1)));

    private static Rule Shared(Rule rule) => rule is { Plans: null, Limit: TokenBucketSpec { Bandwidths.Count: 1, HasLockout: false } } ? rule with { AcrossRegions = true } : rule;
}
