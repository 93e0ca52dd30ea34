using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>One test's use of a cluster that several tests share.</summary>
public sealed class ClusterHarness(ThrottleCluster cluster, IThrottle throttle, IRules rules) : EngineHarness
{
    public override IThrottle Throttle { get; } = throttle;

    public override IRules Rules { get; } = rules;

    public override DateTimeOffset Now => cluster.Time.GetUtcNow();

    public override Task AdvanceAsync(TimeSpan duration) => cluster.AdvanceAsync(duration);

    public override Task SettleAsync() => cluster.SettleAsync();

    public override Task SpreadOverridesAsync() => cluster.EveryoneHasOverridesAsync(Rules);

    public override ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
