using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;
using StackExchange.Redis;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Buckets;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Ownership;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>A stop of all silos, and the next start on the same storage.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SnapshotTests
{
    private const int Users = 50;

    private static readonly Rule Open = LimitBy.SlidingLog("open", 5, "1m", "user");
    private static readonly Rule Closed = Open with { Id = "closed", OnError = OnError.Deny };
    private static readonly Rule Leases = LimitBy.Concurrency("leases", 1, "1m", "worker");
    private static readonly Rule Mail = LimitBy.Queue("mail", 1_000, "1/m", "box") with { Durability = Durability.Memory };

    private readonly ClusterSetup _setup = new() { Silos = 1, Rules = [Open, Closed, Leases, Mail] };

    private int Pages => _setup.Storage.Grains.Count(grain => grain == SnapshotStore.Name.GrainId) - 1;

    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(3, 2, 0)]
    [InlineData(1, 1, -600)]
    public async Task Start_AfterAllSilosHaveStoppedAtOnce_ContinuesEveryCount(short before, short after, int clockStepSeconds)
    {
        await UseAndStopAsync(_setup with { Silos = before });

        await using var cluster = await ThrottleCluster.StartAsync(_setup with { Silos = after, Start = _setup.Start.AddSeconds(clockStepSeconds) });

        await AssertLeftAsync(cluster, open: 2, closed: 2);
        Assert.True((await cluster.Throttle.AcquireAsync(new([("user", "new")], 5))).IsAllowed);
        await Eventually.IsTrueAsync(() => Pages == 0, "the pages are deleted");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await AssertLeftAsync(cluster, open: 5, closed: 5);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Start_AfterAStop_EndsOnlyWhenTheRestoredShardsAreOpen(short silos)
    {
        await UseAndStopAsync(_setup);

        await using var cluster = await ThrottleCluster.StartAsync(_setup with { Silos = silos });

        var shards = cluster.Silos.SelectMany(silo => silo.ServiceProvider.GetRequiredService<OwnedBuckets>().Shards.All);
        var used = shards.Where(shard => !shard.IsEmpty).ToList();
        Assert.InRange(used.Count, Users, 2 * Users);
        Assert.All(used, shard => Assert.Equal(ShardState.Open, shard.State));
    }

    [Fact]
    public async Task Start_AfterAStop_KnowsLeasesIdsAndPauses()
    {
        var request = new ThrottleRequest([("user", "1")]) { Id = new("order-1") };
        string lease;
        await using (var first = await ThrottleCluster.StartAsync(_setup))
        {
            lease = (await first.Throttle.AcquireAsync(new([("worker", "1")]))).Lease!;
            await first.Throttle.AcquireAsync(request);
            await first.Throttle.PauseAsync(new([("user", "paused")]), TimeSpan.FromHours(1));
        }

        await using var cluster = await ThrottleCluster.StartAsync(_setup);

        Assert.True((await cluster.Throttle.AcquireAsync(request)).IsRepeated);
        Assert.Equal(TimeSpan.FromHours(1), (await cluster.Throttle.AcquireAsync(new([("user", "paused")]))).RetryAfter);
        Assert.False((await cluster.Throttle.AcquireAsync(new([("worker", "1")]))).IsAllowed);
        await cluster.Throttle.EndLeaseAsync(lease);
        Assert.True((await cluster.Throttle.AcquireAsync(new([("worker", "1")]))).IsAllowed);
    }

    [Fact]
    public async Task Start_AfterAStop_DeliversTheWorkOfMemoryQueuesAtTheirPace()
    {
        var done = new Deliveries();
        var setup = _setup with { Processor = done };
        await using (var first = await ThrottleCluster.StartAsync(setup))
        {
            await EnqueueAsync(first, Enumerable.Range(0, 300));
            await Eventually.IsTrueAsync(async () => (await first.Queues.InspectAsync(Mail.Id, "1")).Length == 299, "the first item is done");
        }

        await using var cluster = await ThrottleCluster.StartAsync(setup);
        await cluster.ArmedAsync(setup.Start.AddMinutes(1).UtcTicks);
        await EnqueueAsync(cluster, [0, 299, 300]);

        Assert.Equal(300, (await cluster.Queues.InspectAsync(Mail.Id, "1")).Length);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await Eventually.IsTrueAsync(() => done.Ids.SequenceEqual(["0", "1"]), "the second item follows");
        await Eventually.IsTrueAsync(() => !setup.Storage.Holds(cluster.Bucket(Mail.Id, "1").GetGrainId()), "the records are deleted");

        static async Task EnqueueAsync(ThrottleCluster cluster, IEnumerable<int> ids)
        {
            foreach (var id in ids)
            {
                await cluster.Queues.EnqueueAsync(Mail.Id, "1", new Work($"{id}", new byte[1_000]));
            }
        }
    }

    [Fact]
    public async Task Acquire_WhileTheLastSiloStops_FailsWithoutAMessageThatOrleansWouldLog()
    {
        var sent = new SentCalls();
        await using var cluster = await ThrottleCluster.StartAsync(_setup with { Services = services => services.AddSingleton<IOutgoingGrainCallFilter>(sent) });
        var throttle = cluster.ThrottleOf(cluster.Silos[0]);
        var circuit = cluster.Silos[0].ServiceProvider.GetRequiredService<ClusterCircuit>();
        _setup.Stop.Close();
        var stopping = cluster.Host.StopSiloAsync(cluster.Silos[0]);
        await Eventually.IsTrueAsync(() => circuit.HasNoHost, "the silo takes no more grains");

        var asking = throttle.AcquireAsync(new([("user", "late")]) { Rule = Open.Id }).AsTask();
        _setup.Stop.Open();
        await stopping;

        Assert.True(await asking is { IsAllowed: true, Error: not null });
        Assert.DoesNotContain("open/late", sent.Keys);
    }

    [Fact]
    public async Task Start_AfterACrashThatFollowsARestore_DoesNotUseTheSnapshotAgain()
    {
        await UseAndStopAsync(_setup);
        _setup.Storage.Break((operation, _) => operation == StorageOperation.Clear ? StorageFault.FailsBefore : StorageFault.None);
        await using var restored = await ThrottleCluster.StartAsync(_setup);

        await using var cluster = await StartAfterCrashAsync(_setup.Storage.Copy());

        await AssertLeftAsync(cluster, open: 5, closed: 0);
    }

    [Fact]
    public async Task Start_AfterAKillBeforeTheLastWrite_CountsACrashAndDeletesThePages()
    {
        TestStorage? killed = null;
        await UseAndStopAsync(_setup, (_, _) =>
        {
            killed ??= Pages > 0 ? _setup.Storage.Copy() : null;
            return StorageFault.None;
        });
        _setup.Storage.GoBackTo(killed!);

        await using var cluster = await StartAfterCrashAsync(_setup.Storage);

        await AssertLeftAsync(cluster, open: 5, closed: 0);
        await Eventually.IsTrueAsync(() => Pages == 0, "the pages are deleted");
    }

    [Fact]
    public async Task Start_WithAChangedPage_CountsACrash()
    {
        await UseAndStopAsync(_setup);
        var name = SnapshotStore.NameOfPage(0);
        var store = new RecordStore<SnapshotPageRecord>(_setup.Storage, name.State, name.GrainId, (_, _) => false);
        var page = (await store.ReadAsync())!;
        await store.WriteAsync(page with { Bytes = page.Bytes[..^1] });

        await using var cluster = await ThrottleCluster.StartAsync(_setup);

        await AssertLeftAsync(cluster, open: 5, closed: 0);
    }

    [Fact]
    public async Task StopAndStart_WhileWritesLoseTheirAnswers_LoseNothing()
    {
        var writes = 0;
        await UseAndStopAsync(_setup, Flaky);
        _setup.Storage.Break(Flaky);

        await using var cluster = await ThrottleCluster.StartAsync(_setup);

        await AssertLeftAsync(cluster, open: 2, closed: 2);

        // Only the page is written a second time.
        StorageFault Flaky(StorageOperation operation, GrainId grain) =>
            operation == StorageOperation.Write && grain == SnapshotStore.Name.GrainId && Interlocked.Increment(ref writes) is 1 or 2 or 4 or 5
                ? StorageFault.FailsAfter
                : StorageFault.None;
    }

    [Fact]
    public async Task Erase_BeforeThePagesAreDeleted_DeletesThemAndTheBucket()
    {
        await UseAndStopAsync(_setup);
        _setup.Storage.Hold(StorageOperation.Clear);
        await using var cluster = await ThrottleCluster.StartAsync(_setup);

        var erasing = cluster.Silos[0].ServiceProvider.GetRequiredService<IErasure>()
            .EraseAsync(new(cluster.Rules.Current, "1", null), [], isDryRun: false, CancellationToken.None);
        await Eventually.IsTrueAsync(() => _setup.Storage.Waiting == 2, "the erasure waits for the deletion, too");
        _setup.Storage.Release();
        await erasing;

        Assert.Equal(0, Pages);
        Assert.True((await cluster.Throttle.AcquireAsync(new([("user", "1")], 5))).IsAllowed);
    }

    [RedisFact]
    public async Task Start_OnOrleansRedisProviderWithJson_ContinuesEveryCount()
    {
        await using var redis = await RedisServer.StartAsync();
        var setup = _setup with
        {
            Silos = 2,
            Services = services => services
                .AddRedisGrainStorage("throttle", options => options.ConfigurationOptions = ConfigurationOptions.Parse(redis.ConnectionString))
                .PostConfigure<ClusterOptions>(cluster => cluster.ServiceId = "shop"),
        };
        await UseAndStopAsync(setup);
        await (await ThrottleCluster.StartAsync(setup)).DisposeAsync();

        await using var cluster = await ThrottleCluster.StartAsync(setup);

        await AssertLeftAsync(cluster, open: 2, closed: 2);
        Assert.Empty(setup.Storage.Grains);
    }

    [Fact]
    public async Task Start_ThatFailsAfterTheRestore_PutsTheSnapshotBack()
    {
        await UseAndStopAsync(_setup);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddKeyedSingleton<IGrainStorage>("throttle", _setup.Storage);
        builder.UseOrleans(silo => silo
            .UseLocalhostClustering(FreePorts.Take(), gatewayPort: 0)
            .AddThrottleGrains()
            .AddStartupTask((_, _) => throw new InvalidDataException(), ServiceLifecycleStage.Active + 5));
        builder.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, new VirtualTimeProvider(_setup.Start));
        using (var host = builder.Build())
        {
            await Assert.ThrowsAsync<InvalidDataException>(() => host.StartAsync());
        }

        await using var cluster = await ThrottleCluster.StartAsync(_setup);

        await AssertLeftAsync(cluster, open: 2, closed: 2);
    }

    [Fact]
    public async Task Unpack_BytesOfFormat4_GivesTheBucket()
    {
        using var bytes = new SnapshotBytes(new(mostInMemory: 0));
        bytes.Append(Convert.FromBase64String(
            "iAAAAHgBAoybm4Ghn4GBQeEFA6MiA7PiCwfO/ILUPEf2xLw8xRcKLxzEi3MyUzLz0nVz8tMVGVgZRRMY3A4rP1B88MDRmYWB"
            + "4fbMKntDTkYGGIDwmaHcRJBaRsaDjCAMIhlZGZkPgvkgEUbGB4ycjQxu8/aCDWF88EDxBQMrI+ODB/////8PAM9AKbw="));
        await using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var now = _setup.Start.UtcTicks;
        var pages = new Dictionary<int, ShardPage>();

        await PackedShards.UnpackAsync(bytes, services.GetRequiredService<Serializer>(), now, now, pages.Add);

        var (shard, page) = pages.Single();
        var item = page.Items.Single();
        Assert.Equal((ShardNumber.Of("open", "ann"), new ShardSeal(1, 0), "open", "ann"), (shard, page.Seal, item.Owner, item.Key));
        Assert.Equal(2, Bucket.Restore(item.Bucket!.Limit.ToSpec(), item.Bucket.State).Peek(0, now).Remaining);
    }

    private static async Task UseAndStopAsync(ClusterSetup setup, Func<StorageOperation, GrainId, StorageFault>? duringStop = null)
    {
        await using var cluster = await ThrottleCluster.StartAsync(setup);
        for (var user = 0; user < Users; user++)
        {
            Assert.True((await cluster.Throttle.AcquireAsync(new([("user", $"{user}")], 3))).IsAllowed);
        }

        var stops = cluster.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<SiloStop>()).ToArray();
        setup.Storage.Break(duringStop);
        await cluster.Host.StopClusterClientAsync();
        await Task.WhenAll(cluster.Silos.Select(cluster.Host.StopSiloAsync));
        Assert.All(stops, stop => Assert.True(stop.IsClean, stop.Fault));
    }

    private static async Task AssertLeftAsync(ThrottleCluster cluster, long open, long closed)
    {
        for (var user = 0; user < Users; user++)
        {
            var decision = await cluster.Throttle.PeekAsync(new([("user", $"{user}")], 0));
            Assert.Equal([open, closed], decision.Rules.Select(rule => rule.Limiter.Remaining));
        }
    }

    private Task<ThrottleCluster> StartAfterCrashAsync(TestStorage storage) =>
        ThrottleCluster.StartAsync(_setup with { Storage = storage, Buckets = options => options.LastEnd = DateTimeOffset.MaxValue });

    private sealed class SentCalls : IOutgoingGrainCallFilter
    {
        public ConcurrentQueue<string> Keys { get; } = new();

        public Task Invoke(IOutgoingGrainCallContext context)
        {
            Keys.Enqueue($"{context.TargetId.Key}");
            return context.Invoke();
        }
    }

    private sealed class Deliveries : IWorkProcessor
    {
        public ConcurrentQueue<string> Ids { get; } = [];

        public bool CanProcess(Rule rule) => true;

        public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
        {
            Ids.Enqueue(delivery.Work.Id);
            return new(WorkResult.Done);
        }
    }
}
