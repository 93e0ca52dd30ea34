using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Configuration;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Snapshots;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>A silo on the machine's clock starts alone after a crash, and finds the cluster's time in a real store.</summary>
[Trait("Category", "Exhaustive")]
public sealed class CrashedClockTests : ShopHosts
{
    private static readonly SiloAddress Crashed = SiloAddress.New(IPAddress.Loopback, 1, 1);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    // The time on this machine when the crash was written.
    private DateTime _began;

    [RedisServerTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_BehindTheLastHeartbeat_ContinuesFromTheNextOne(bool usesOrleansProvider)
    {
        UsesOrleansProvider = usesOrleansProvider;
        await using var app = BuildAfterCrash(heartbeatSeconds: 3_628, leadSeconds: -3_600);

        await app.StartAsync();

        Assert.InRange(NowOf(app), _began.AddSeconds(28) + HeartbeatInterval, MachineNow.AddSeconds(29));
    }

    [RedisServerTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_BehindAHeartbeatWithoutALead_WaitsByItsOwnTime(bool usesOrleansProvider)
    {
        UsesOrleansProvider = usesOrleansProvider;
        await using var app = BuildAfterCrash(heartbeatSeconds: 4, leadSeconds: null);

        await app.StartAsync();

        Assert.InRange(NowOf(app), _began.AddSeconds(4) + HeartbeatInterval, MachineNow.AddSeconds(1));
    }

    [RedisServerTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_ByTheSlowClockOfTheCrash_DatesTheLossAfterIt(bool usesOrleansProvider)
    {
        UsesOrleansProvider = usesOrleansProvider;
        await using (var earlier = await StartAsync())
        {
            // A crash before the cluster's first rules is no loss.
            await earlier.StopAsync();
        }

        await using var app = BuildAfterCrash(heartbeatSeconds: -2, leadSeconds: 3);

        await app.StartAsync();

        var lostAt = app.Services.GetRequiredService<ClusterLosses>().LatestLoss;
        Assert.InRange(lostAt, _began.AddSeconds(3).Ticks, NowOf(app).Ticks);
        Assert.InRange(NowOf(app), _began, MachineNow.AddSeconds(2));
    }

    private static DateTime MachineNow => TimeProvider.System.GetUtcNow().UtcDateTime;

    private static DateTime NowOf(WebApplication app) => new(app.Services.GetRequiredService<MonotonicClock>().Now, DateTimeKind.Utc);

    private WebApplication BuildAfterCrash(int heartbeatSeconds, int? leadSeconds) => Build(silo => silo
        .Configure<ClusterMembershipOptions>(options => options.IAmAliveTablePublishTimeout = HeartbeatInterval)
        .AddStartupTask(
            (services, token) => LeaveCrashAsync(services, heartbeatSeconds, leadSeconds, token),
            ServiceLifecycleStage.ApplicationServices + 1)
        .Services.RemoveAllKeyed<TimeProvider>(TimeProviderNames.Grains));

    private async Task LeaveCrashAsync(
        IServiceProvider services, int heartbeatSeconds, int? leadSeconds, CancellationToken cancellationToken)
    {
        if (leadSeconds is { } lead)
        {
            var store = services.GetRequiredService<SnapshotStore>();
            await store.ChangeAsync(record => record.WithLead(Crashed, lead * Ticks.PerSecond), cancellationToken);
        }

        _began = MachineNow;
        var row = new MembershipEntry
        {
            SiloAddress = Crashed,
            SiloName = "crashed",
            HostName = "crashed",
            Status = SiloStatus.Dead,
            StartTime = _began.AddSeconds(heartbeatSeconds),
            IAmAliveTime = _began.AddSeconds(heartbeatSeconds),
        };
        var table = services.GetRequiredService<IMembershipTable>();
        var rows = await table.ReadAllAsync(cancellationToken);
        Assert.True(await table.InsertRowAsync(row, rows.Version.Next(), cancellationToken));
    }
}
