using Throttle.Client.Rules;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cluster.Harness;

public sealed class ThrottleClusterTests
{
    [Fact]
    public async Task Use_BeforeTheClientHasHeardOfAnOverride_RemovesIt()
    {
        var rule = LimitBy.TokenBucket("r", 5, "1/s", "user");
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [rule] });
        var rulesOfSilo = ThrottleCluster.RulesOf(cluster.Silos[0]);
        await ((ClusterRules)cluster.Rules).StopAsync();
        await rulesOfSilo.SetOverrideAsync(new("r", "ann", rule.Limit, new("test", "test")));

        await cluster.UseAsync(rule);

        Assert.Empty(rulesOfSilo.Overrides.All());
    }
}
