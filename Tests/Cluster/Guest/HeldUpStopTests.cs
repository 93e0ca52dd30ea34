using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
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

    [RedisServerTheory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Exhaustive")]
    public async Task Stop_WhoseTimeAStreamUsesUp_LimitsItToItsEndAndFreesItsLease(bool hasPeer)
    {
        var feed = new Feed();
        await using var peer = hasPeer ? await StartAsync() : null;
        await using var app = await StartStreamingAsync(TimeSpan.FromSeconds(6), feed);
        var rules = app.Services.GetRequiredService<IRules>();
        await rules.ReplaceAsync([.. rules.Current.Rules, LimitBy.Concurrency("streams", 1, "1m", "reader")]);
        using var client = new HttpClient();
        await using var stream = await client.GetStreamAsync(app.Urls.Single());

        await app.StopAsync();

        Assert.Equal([true, true, true, true, true, false], feed.Answers);
        await using var next = await StartAsync();
        var reconnected = await next.Services.GetRequiredService<IThrottle>().AcquireAsync(Feed.Reader);
        Assert.True(reconnected is { IsAllowed: true, Error: null });
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task Stop_WhoseTimeAStreamUsesUp_ReportsTheLastUsage()
    {
        await using var peer = await StartAsync();
        await using var app = await StartStreamingAsync(TimeSpan.FromSeconds(1));
        using var client = new HttpClient();
        await using var stream = await client.GetStreamAsync(app.Urls.Single());
        await app.Services.GetRequiredService<IThrottle>().AcquireAsync(new([("user", "last")]) { Rule = "open" });

        await app.StopAsync();

        var usage = await peer.Services.GetRequiredService<IUsage>().GetAsync();
        Assert.Equal(1, usage.Rows.Sum(row => row.Counts.Allowed));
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

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task Stop_OfALoneSiloThatWaitsForAStream_EndsItsIdleGrainsAndKeepsAnswering()
    {
        await using var app = await StartStreamingAsync(Timeout.InfiniteTimeSpan);
        await UseAsync(app);
        await AssertNothingLostAsync(app);
        var owned = app.Services.GetRequiredService<OwnedBuckets>();
        Assert.True(owned.IsAwake("open", "0"));
        using var client = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0, ResponseDrainTimeout = TimeSpan.Zero });
        Task stopping;

        await using (await client.GetStreamAsync(app.Urls.Single()))
        {
            stopping = app.StopAsync();
            Time.Advance(TimeSpan.FromSeconds(10));
            await Eventually.IsTrueAsync(() => !owned.IsAwake("open", "0"), "the bucket sleeps");
            await AssertNothingLostAsync(app);
        }

        await stopping;
        await using var next = await StartAsync();
        await AssertNothingLostAsync(next);
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task Stop_ThatWaitsForAStream_KeepsASpentQuotaAwakeToRefuseWithoutTheStore()
    {
        await using var app = await StartStreamingAsync(Timeout.InfiniteTimeSpan);
        var rules = app.Services.GetRequiredService<IRules>();
        await rules.ReplaceAsync([.. rules.Current.Rules, LimitBy.FixedWindow("daily", 5, "1d", "team")]);
        var throttle = app.Services.GetRequiredService<IThrottle>();
        await throttle.AcquireAsync(new([("team", "spent")], 5));
        await throttle.AcquireAsync(new([("team", "used")], 1));
        var owned = app.Services.GetRequiredService<OwnedBuckets>();
        using var client = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0, ResponseDrainTimeout = TimeSpan.Zero });
        Task stopping;
        bool hasStayed;

        await using (await client.GetStreamAsync(app.Urls.Single()))
        {
            Assert.True(owned.IsAwake("daily", "used"));
            stopping = app.StopAsync();
            Time.Advance(TimeSpan.FromSeconds(10));
            await Eventually.IsTrueAsync(() => !owned.IsAwake("daily", "used"), "the other bucket leaves");
            hasStayed = owned.IsAwake("daily", "spent");
        }

        await stopping;
        Assert.True(hasStayed);
    }

    [RedisServerTheory]
    [InlineData(2, "25 s")]
    [InlineData(0.02, "5 s")]
    [Trait("Category", "Exhaustive")]
    public async Task Stop_WhoseTimeAStreamUsesUp_AbortsItSoonerOnASlowProcessor(double speed, string expected)
    {
        var clock = new SkippingClock();
        var log = new LoggedWarnings();
        var began = TimeProvider.System.GetTimestamp();
        await using var app = Build(silo =>
        {
            silo.ConfigureLogging(logging => logging.AddProvider(log));
            silo.Services.AddSingleton(new ContactClock(clock));
            silo.Services.AddSingleton(new ProcessorSpeed(() => speed * TimeProvider.System.GetElapsedTime(began)));
        });
        app.Run(StreamAsync);
        await app.StartAsync();
        using var client = new HttpClient();
        await using var stream = await client.GetStreamAsync(app.Urls.Single());

        await clock.SkipUntilAsync(app.StopAsync());

        Assert.Contains(log.Lines, line => line.Contains($"held up the stop for {expected}", StringComparison.Ordinal));
    }

    [RedisServerTheory]
    [InlineData(30, 0, 1, 25)]
    [InlineData(30, 16, 1, 21)]
    [InlineData(30, 500, 1, 15)]
    [InlineData(8, 0, 1, 4)]
    [InlineData(600, 0, 1, 595)]
    [InlineData(30, 0, 0.25, 22)]
    [InlineData(30, 4, 0.25, 18)]
    [InlineData(30, 4, 0.125, 10)]
    [InlineData(30, 500, 0.125, 5)]
    [InlineData(8, 500, 0.125, 4)]
    public void ShareOfOthers_OfATimeout_LeavesTheSiloItsTime(int timeout, int forBuckets, double speed, int expected)
    {
        var share = EarlyStop.ShareOfOthers(TimeSpan.FromSeconds(timeout), TimeSpan.FromSeconds(forBuckets), speed);

        Assert.Equal(expected, share.TotalSeconds);
    }

    private static async Task StreamAsync(HttpContext context)
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = context.RequestAborted.Register(left.SetResult);
        await context.Response.WriteAsync("data: hello\n\n");
        await left.Task;
    }

    private async Task<WebApplication> StartStreamingAsync(TimeSpan timeout, Feed? feed = null)
    {
        var app = Build(silo =>
        {
            silo.Configure<HostOptions>(host => host.ShutdownTimeout = timeout);
            if (feed is not null)
            {
                silo.Services.AddHostedService(_ => feed);
            }
        });
        app.Run(feed is null ? StreamAsync : feed.SendAsync);
        await app.StartAsync();
        return app;
    }

    /// <summary>A stream that holds a lease, and asks for one permit too many at its last moment. Its stop waits for that.</summary>
    private sealed class Feed : IHostedService
    {
        public static readonly ThrottleRequest Reader = new([("reader", "1")]);
        private static readonly ThrottleRequest Event = new([("user", "greedy")]) { Rule = "open" };
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<bool> Answers { get; } = [];

        public async Task SendAsync(HttpContext context)
        {
            var throttle = context.RequestServices.GetRequiredService<IThrottle>();
            var lease = await throttle.AcquireAsync(Reader);
            await StreamAsync(context);
            var decisions = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => throttle.AcquireAsync(Event).AsTask()));
            Answers.AddRange(decisions.Select(decision => decision.IsAllowed).OrderDescending());
            await throttle.ReturnAsync(lease);
            _ended.SetResult();
        }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => _ended.Task.WaitAsync(Patience.OfTest, CancellationToken.None);
    }
}
