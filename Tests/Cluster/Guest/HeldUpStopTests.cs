using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Grains.Lifecycle;
using Throttle.Grains.Ownership;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application stops while a client reads an endless response.</summary>
public sealed class HeldUpStopTests : ShopHosts
{
    [RedisServerTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_WhoseTimeAStreamUsesUp_LosesNothing(bool hasPeer)
    {
        await using var peer = hasPeer ? await StartAsync() : null;
        await using var app = await StartStreamingAsync(TimeSpan.FromSeconds(1));
        await UseAsync(app);
        using var client = new HttpClient();
        await using var stream = await client.GetStreamAsync(app.Urls.Single());

        await app.StopAsync();

        await using var next = await StartAsync();
        await AssertNothingLostAsync(next);
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task Stop_WhileItWaitsForAStream_HandsOverAndKeepsAnswering()
    {
        await using var peer = await StartAsync();
        await using var app = await StartStreamingAsync(Timeout.InfiniteTimeSpan);
        await UseAsync(app);
        var shards = app.Services.GetRequiredService<OwnedBuckets>().Shards.All;
        Assert.Contains(shards, shard => shard.HasBuckets);
        using var client = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0, ResponseDrainTimeout = TimeSpan.Zero });
        Task stopping;

        await using (await client.GetStreamAsync(app.Urls.Single()))
        {
            stopping = app.StopAsync();
            await Eventually.IsTrueAsync(() => !shards.Any(shard => shard.IsHeld), "the shards have left");
            await AssertNothingLostAsync(app);
        }

        await stopping;
        await AssertNothingLostAsync(peer);
    }

    [RedisServerTheory]
    [InlineData(30, 0, 20)]
    [InlineData(30, 2, 18)]
    [InlineData(30, 500, 15)]
    [InlineData(8, 0, 4)]
    [InlineData(600, 0, 590)]
    public void ShareOfOthers_OfATimeout_LeavesTheSiloItsTime(int timeout, int forBuckets, int share) =>
        Assert.Equal(share, EarlyStop.ShareOfOthers(TimeSpan.FromSeconds(timeout), TimeSpan.FromSeconds(forBuckets)).TotalSeconds);

    private static async Task StreamAsync(HttpContext context)
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = context.RequestAborted.Register(left.SetResult);
        await context.Response.WriteAsync("data: hello\n\n");
        await left.Task;
    }

    private async Task<WebApplication> StartStreamingAsync(TimeSpan timeout)
    {
        var app = Build(silo => silo.Configure<HostOptions>(host => host.ShutdownTimeout = timeout));
        app.Run(StreamAsync);
        await app.StartAsync();
        return app;
    }
}
