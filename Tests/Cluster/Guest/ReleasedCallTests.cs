using Throttle.Client;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Calls as they were written for earlier releases. The compiler checks that no newer overload makes them ambiguous.</summary>
public sealed class ReleasedCallTests(KitCluster cluster) : IClassFixture<KitCluster>
{
    [Fact]
    public async Task Calls_WithBothNamespaces_MeanTheSame()
    {
        await cluster.Client.GetRules().SetAsync(LimitBy.TokenBucket("api", 20, "1/h", "user"), default);
        var bucket = cluster.Client.GetTokenBucket("api", "ada");
        IBucketGrain general = bucket;
        Func<CancellationToken, ValueTask> reset = general.ResetAsync;

        await bucket.RunAsync(new ResetOp());
        await bucket.RunAsync(new ResetOp(), default);
        await bucket.RunAsync(new ResetOp(), rulesVersion: 0);
        await bucket.RunAsync<bool>(new ResetOp(), cancellationToken: default);
        await bucket.ResetAsync();
        await reset(default);

        await bucket.AcquireAsync(1, default);
        await bucket.AcquireAsync(1, default, default);
        await bucket.AcquireAsync(caller: "pro");
        await bucket.AcquireEachAsync([1], default);
        await bucket.WaitForPermitsAsync(1, default, default);
        await bucket.WaitForPermitsAsync(1, TimeSpan.Zero, caller: "pro");
        await general.WaitForPermitsAsync(1, TimeSpan.Zero);
        await general.WaitForPermitsAsync(1, TimeSpan.Zero, "pro", default);
        await general.WaitForPermitsAsync(1, TimeSpan.Zero, plan: "pro");

        Assert.Equal(11, (await general.GetStateAsync()).Remaining);
    }
}
