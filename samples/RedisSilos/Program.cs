// Two silos and a client on Redis, in one process. Start Redis, and run this twice to see the balance last:
//
//   dotnet run --project samples/RedisSilos -- --redis localhost:6379
using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Core.Local;
using Throttle.Core.Rules;

var settings = new ConfigurationBuilder().AddCommandLine(args).Build();
var redis = settings["redis"] ?? "localhost:6379";

using var first = await StartSiloAsync(settings.GetValue("first-port", 11111), settings.GetValue("first-gateway", 30000));
using var second = await StartSiloAsync(settings.GetValue("second-port", 11112), settings.GetValue("second-gateway", 30001));
using var client = await StartClientAsync();

await SpendAsync("The first silo", first);
await SpendAsync("The client", client);
await client.StopAsync();
await first.StopAsync();
await SpendAsync("The second silo, now alone,", second);

var page = await second.Services.GetRequiredService<IBucketList>().ListAsync("credits", after: null, limit: 100);
foreach (var bucket in page!.Buckets)
{
    Console.WriteLine($"Redis has {bucket.Limiter.Remaining} credits for {bucket.Key}.");
}

await second.StopAsync();

static async Task SpendAsync(string name, IHost host)
{
    var grains = host.Services.GetRequiredService<IClusterClient>();
    var decision = await grains.GetTokenBucket("credits", "ada").DecideAsync();
    Console.WriteLine($"{name} {(decision.IsAllowed ? "spends a credit" : "is refused")}: {decision.Remaining} left.");
}

async Task<IHost> StartSiloAsync(int siloPort, int gatewayPort)
{
    var builder = Host.CreateApplicationBuilder();

    builder.UseOrleans(silo =>
    {
        silo.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "shop");
        silo.UseRedisClustering(redis);
        silo.AddThrottleRedisStorage(redis);
        silo.AddThrottleGrains(options => options.FirstRules = new(
        [
            LimitBy.TokenBucket("per-user", capacity: 10, refill: "5/s", "user"),
            LimitBy.Credits("credits", max: 1_000, initial: 100, "customer"),
        ]));
        silo.Services.AddThrottleClient();
    });

    builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, siloPort, gatewayPort));
    return await StartAsync(builder);
}

async Task<IHost> StartClientAsync()
{
    var builder = Host.CreateApplicationBuilder();
    builder.UseOrleansClient(orleans =>
    {
        orleans.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "shop");
        orleans.UseRedisClustering(redis);
    });
    builder.Services.AddThrottleClient();
    return await StartAsync(builder);
}

static async Task<IHost> StartAsync(HostApplicationBuilder builder)
{
    // Three hosts share this console.
    builder.Logging.SetMinimumLevel(LogLevel.Error);
    var host = builder.Build();
    await host.StartAsync();
    return host;
}
