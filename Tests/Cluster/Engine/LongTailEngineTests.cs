using Throttle.Core.Rules;
using Throttle.Grains;

namespace Throttle.Tests.Cluster.Engine;

/// <summary>The contracts, asked inside a silo that answers every plain acquire without an activation.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LongTailEngineTests(LongTailEngineTests.LongTailSilo shared) : EngineContract, IClassFixture<LongTailEngineTests.LongTailSilo>
{
    protected override Task<EngineHarness> StartAsync(params Rule[] rules) => shared.UseAsync(rules);

    [Trait("Category", "Exhaustive")]
    public sealed class OfInlineLimits(LongTailSilo shared) : InlineContract, IClassFixture<LongTailSilo>
    {
        protected override Task<InlineHarness> StartAsync() => shared.UseInlineAsync();
    }

    public sealed class LongTailSilo : SleepingEngineTests.SleepySilo
    {
        protected override void Configure(BucketGrainOptions options)
        {
            base.Configure(options);
            options.LongTail = true;
        }
    }
}
