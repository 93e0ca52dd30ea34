using System.Collections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Throttle.Client;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Hosting;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Throttle within the silo of an application that has settings of its own.</summary>
[Trait("Category", "Exhaustive")]
public sealed class GuestSiloTests
{
    private static readonly Rule Api = LimitBy.TokenBucket("api", 10, "10/m", "user");

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Options_WithAndWithoutThrottle_AreTheSame(bool hasOwn, bool isThrottleFirst)
    {
        Action<ISiloBuilder> own = hasOwn ? SetOwnOptions : _ => { };
        Action<ISiloBuilder> throttle = silo => silo.AddThrottleGrains().Services.AddThrottleClient();

        var (without, with) = (OptionsOf(own), OptionsOf(isThrottleFirst ? throttle + own : own + throttle));

        Assert.Contains($"SiloMessagingOptions.MaxEnqueuedRequestsHardLimit = {(hasOwn ? 50_000 : 0)}", with);
        Assert.Contains($"default directory = {(hasOwn ? "DistributedGrainDirectory" : "")}", with);
        Assert.Empty(without.Except(with).Concat(with.Except(without)));
    }

    [Fact]
    public async Task Silo_WithALongCollectionQuantum_StartsAndCounts()
    {
        await using var app = new ApplicationCluster(Api);
        var silo = await app.StartAsync((Action<ISiloBuilder>)app.AddThrottle + SetOwnOptions);

        Assert.Equal(9, (await GrainsOf(silo).GetTokenBucket("api", "ada").AcquireAsync()).Remaining);
        Assert.Contains(app.Warnings, warning => warning.Contains("Call AddThrottleCallFilter()", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Directory_OfThrottle_HoldsItsGrainsAndNoOthers()
    {
        await using var app = new ApplicationCluster(Api);
        var silo = await app.StartAsync(app.AddThrottle);
        var (bucket, shop) = (GrainsOf(silo).GetTokenBucket("api", "ada"), GrainsOf(silo).GetGrain<IShopGrain>(1));
        await Task.WhenAll(bucket.AcquireAsync().AsTask(), shop.CountAsync());

        var directory = silo.ServiceProvider.GetRequiredService<DirectorySetup>().GetDistributed(silo.ServiceProvider);

        Assert.NotNull(await directory.Lookup(GrainsOf(silo).GetRules().GetGrainId()));
        Assert.Null(await directory.Lookup(bucket.GetGrainId()));
        Assert.Null(await directory.Lookup(shop.GetGrainId()));
    }

    [Fact]
    public async Task FirstRules_AtARestart_CauseAWarningOnlyIfTheyWereEdited()
    {
        await using var app = new ApplicationCluster(Api);
        await GrainsOf(await app.StartAsync(app.AddThrottle)).GetRules().SetAsync(Api with { Id = "more" });
        await app.StartAsync(app.AddThrottle);
        Assert.DoesNotContain(app.Warnings, IsAboutFirstRules);

        app.Rules = [Api with { OnError = OnError.Deny }];
        await app.StartAsync(app.AddThrottle);

        Assert.Single(app.Warnings, IsAboutFirstRules);

        static bool IsAboutFirstRules(string warning) => warning.StartsWith("FirstRules are ignored", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clock_FakedForTheWholeSilo_RefillsBucketsAndKeepsThemOpen()
    {
        await using var app = new ApplicationCluster(Api);
        var time = new SkippingClock();
        var silo = await app.StartAsync(silo =>
        {
            app.AddThrottle(silo);
            silo.Services.RemoveAllKeyed<TimeProvider>(TimeProviderNames.Grains).AddSingleton<TimeProvider>(time);
            silo.Configure<ClusterMembershipOptions>(options => (options.MinProbeTimeout, options.ProbeTimeout, options.MaxProbeTimeout) =
                (TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1)));
        });
        var owned = silo.ServiceProvider.GetRequiredService<OwnedBuckets>();
        owned.OpenUntil = 0;
        await Eventually.IsTrueAsync(() => owned.OpenUntil > 0, "the silo has checked its contact with the cluster");

        for (var minute = 0; minute < 20; minute++)
        {
            Assert.True((await GrainsOf(silo).GetTokenBucket("api", "ada").AcquireAsync(10)).IsAllowed);
            time.Advance(TimeSpan.FromMinutes(1));
        }
    }

    [Fact]
    public async Task Work_EnqueuedWithARequestContext_IsProcessedWithoutIt()
    {
        await using var app = new ApplicationCluster(LimitBy.Queue("mail", 10, "1/s", "user"));
        var seen = new TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously);
        app.Worker.Answer = (_, _) => new(seen.TrySetResult(RequestContext.Get("tenant")) ? WorkResult.Done : WorkResult.Failed("It came twice."));
        var silo = await app.StartAsync(app.AddThrottle);

        RequestContext.Set("tenant", "acme");
        await GrainsOf(silo).GetLeakyBucket("mail", "ada").EnqueueAsync("a", "");

        await Eventually.IsTrueAsync(() => seen.Task.IsCompleted, "the work is processed");
        Assert.Null(await seen.Task);
    }

    [Fact]
    public async Task Calls_BeyondTheBoundWhileStorageStalls_AreRefusedUntilThereIsRoom()
    {
        var slow = LimitBy.TokenBucket("slow", 10, "1/d", "user");
        await using var app = new ApplicationCluster(slow, LimitBy.Queue("mail", 10, "1/s", "user"));
        var grains = GrainsOf(await app.StartAsync(silo => app.AddThrottle(silo.AddThrottleGrains(options => options.MaxQueuedCalls = 2))));
        Func<Task>[] kinds =
        [
            () => grains.GetTokenBucket("slow", "ada").AcquireAsync().AsTask(),
            () => grains.GetTokenBucket("slow", "bob").ResetAsync().AsTask(),
            () => grains.GetTokenBucket(slow, "ada").AcquireAsync().AsTask(),
            () => grains.GetLeakyBucket("mail", "ada").EnqueueAsync("a", "").AsTask(),
        ];

        foreach (var call in kinds)
        {
            app.Storage.Hold(StorageOperation.Read);
            Task[] calls = [call(), call(), call()];
            var refused = await Task.WhenAny(calls);
            app.Storage.Release();

            await Assert.ThrowsAsync<LimitExceededException>(() => refused);
            await Task.WhenAll(calls.Where(other => other != refused));
            await call();
        }
    }

    private static void SetOwnOptions(ISiloBuilder silo) => silo
        .Configure<SiloMessagingOptions>(options => options.MaxEnqueuedRequestsHardLimit = 50_000)
        .Configure<GrainDirectoryOptions>(options => options.RangeLeaseDuration = TimeSpan.FromSeconds(45))
        .Configure<GrainCollectionOptions>(options => options.CollectionQuantum = TimeSpan.FromMinutes(5))
        .AddDistributedGrainDirectory();

    /// <summary>Lists every property of every options class of Orleans, without the entries for Throttle's own grain classes.</summary>
    private static string[] OptionsOf(Action<ISiloBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => configure(silo.UseLocalhostClustering().Configure<SiloOptions>(options => options.SiloName = "one")));
        using var host = builder.Build();
        var values =
            from type in typeof(SiloOptions).Assembly.ExportedTypes.Concat(typeof(GatewayOptions).Assembly.ExportedTypes)
            where type.Name.EndsWith("Options", StringComparison.Ordinal) && !type.IsAbstract && type.IsClass && type.GetConstructor([]) is not null
            let options = ((IOptions<object>)host.Services.GetRequiredService(typeof(IOptions<>).MakeGenericType(type))).Value
            from property in type.GetProperties()
            select $"{type.Name}.{property.Name} = {Show(property.GetValue(options))}";
        return
        [
            .. values,
            $"default directory = {host.Services.GetKeyedService<IGrainDirectory>(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY)?.GetType().Name}",
            $"default placement = {host.Services.GetService<PlacementStrategy>()}",
            $"call filters = {builder.Services.Count(service => service.ServiceType.Name.EndsWith("GrainCallFilter", StringComparison.Ordinal))}",
        ];

        static object? Show(object? value) => value is IEnumerable items and not string
            ? string.Join(", ", items.Cast<object>().Select(item => $"{item}").Where(item => !item.Contains("Throttle.Grains.", StringComparison.Ordinal)).Order(StringComparer.Ordinal))
            : value;
    }

    /// <summary>Skips time and keeps real timers. Orleans' own timers spin on a clock that stops less than a millisecond before they are due.</summary>
    private sealed class SkippingClock : TimeProvider
    {
        private long _seconds;

        public void Advance(TimeSpan duration) => Interlocked.Add(ref _seconds, (long)duration.TotalSeconds);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(Interlocked.Read(ref _seconds));

        public override long GetTimestamp() => base.GetTimestamp() + (Interlocked.Read(ref _seconds) * TimestampFrequency);
    }
}
