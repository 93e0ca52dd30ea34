namespace Throttle.Tests.Cluster.Samples;

/// <summary>The sample with two silos and a client on Redis, as a newcomer runs it.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RedisSilosTests
{
    [RedisFact]
    public async Task RedisSilos_ThroughEachHost_SpendOneBalance()
    {
        await using var redis = await RedisServer.StartAsync();
        string[] ports = ["first-port", "first-gateway", "second-port", "second-gateway"];
        var arguments = ports.Select(name => $"--{name}={FreePorts.Take()}");

        var run = await TestProcess.RunAsync(
            "dotnet", [SampleProcess.PathOf("RedisSilos"), "--redis", redis.ConnectionString, .. arguments]);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("The client spends a credit: 98 left.", run.Output, StringComparison.Ordinal);
        Assert.Contains("Redis has 97 credits for ada.", run.Output, StringComparison.Ordinal);
    }
}
