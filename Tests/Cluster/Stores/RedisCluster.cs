namespace Throttle.Tests.Cluster.Stores;

/// <summary>Two primaries of Redis Cluster. The first has the slots up to 8000.</summary>
internal sealed record RedisCluster(RedisServer First, RedisServer Second) : IAsyncDisposable
{
    public static async Task<RedisCluster> StartAsync()
    {
        var bus = FreePorts.Take();
        var (first, second) = (await StartNodeAsync(FreePorts.Take()), await StartNodeAsync(bus));
        await first.TellAsync("CLUSTER ADDSLOTSRANGE 0 8000");
        await second.TellAsync("CLUSTER ADDSLOTSRANGE 8001 16383");
        await first.TellAsync($"CLUSTER MEET 127.0.0.1 {second.Port} {bus}");
        await Task.WhenAll(first.WaitForAsync("CLUSTER INFO", "cluster_state:ok"), second.WaitForAsync("CLUSTER INFO", "cluster_state:ok"));
        return new(first, second);
    }

    public static async Task<string> IdOfAsync(RedisServer node) => (await node.TellAsync("CLUSTER MYID")).Split("\r\n")[1];

    public async ValueTask DisposeAsync()
    {
        await First.DisposeAsync();
        await Second.DisposeAsync();
    }

    private static Task<RedisServer> StartNodeAsync(int bus) =>
        RedisServer.StartAsync("--cluster-enabled", "yes", "--cluster-node-timeout", "120000", "--cluster-port", $"{bus}");
}
