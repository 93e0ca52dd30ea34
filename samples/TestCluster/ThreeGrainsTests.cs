// snippet: test cluster
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core.Rules;

public sealed class ThreeGrainsTests
{
    [Fact]
    public async Task AfterAMinute_TheBucketRefills_AndTheQueueDrains()
    {
        var builder = new InProcessTestClusterBuilder { Options = { ConfigureFileLogging = false } };
        var throttle = builder.AddThrottle(LimitBy.Queue("mail", capacity: 10, drain: "1/m", "user") with { OnlyByName = true });
        await using var cluster = builder.Build();
        await cluster.DeployAsync();

        // RuleGrain: add a rule.
        await cluster.Client.GetRules().SetAsync(LimitBy.TokenBucket("api", capacity: 2, refill: "1/m", "user"));

        // TokenBucketGrain: take both permits. The next call is refused.
        var bucket = cluster.Client.GetTokenBucket("api", "ada");
        Assert.True((await bucket.DecideAsync(2)).IsAllowed);
        Assert.Equal(TimeSpan.FromMinutes(1), (await bucket.DecideAsync()).RetryAfter);

        // LeakyBucketGrain: queue one item.
        await cluster.Client.GetLeakyBucket("mail", "ada").EnqueueAsync("welcome", "Hello");

        // A minute later, the bucket has a permit and the item is delivered.
        throttle.Clock.Advance(TimeSpan.FromMinutes(1));
        Assert.True((await bucket.DecideAsync()).IsAllowed);
        Assert.Equal("welcome", (await throttle.NextDeliveryAsync()).Work.Id);
    }
}
// end snippet
