using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.Core.Time;
using Throttle.Grains.Snapshots;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>A silo on the machine's clock starts alone after a crash, and finds the cluster's time in a real store.</summary>
[Trait("Category", "Exhaustive")]
public sealed class CrashedClockTests : ShopHosts
{
    private static readonly SiloAddress Crashed = SiloAddress.New(IPAddress.Loopback, 1, 1);
    private static readonly TimeSpan Lead = TimeSpan.FromHours(1);
    private DateTime _reached;

    [RedisServerTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_BehindTheLastHeartbeat_ContinuesFromIt(bool usesOrleansProvider)
    {
        UsesOrleansProvider = usesOrleansProvider;
        await using var app = Build(silo => silo
            .AddStartupTask(LeaveCrashAsync, ServiceLifecycleStage.ApplicationServices + 1)
            .Services.RemoveAllKeyed<TimeProvider>(TimeProviderNames.Grains));

        await app.StartAsync();

        var now = app.Services.GetRequiredService<MonotonicClock>().Now;
        Assert.InRange(now, _reached.Ticks, TimeProvider.System.GetUtcNow().AddSeconds(30).UtcTicks);
    }

    private async Task LeaveCrashAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        var store = services.GetRequiredService<SnapshotStore>();
        await store.ChangeAsync(record => record.WithLead(Crashed, Lead.Ticks), cancellationToken);

        _reached = TimeProvider.System.GetUtcNow().UtcDateTime.AddSeconds(29);
        var row = new MembershipEntry
        {
            SiloAddress = Crashed,
            SiloName = "crashed",
            HostName = "crashed",
            Status = SiloStatus.Dead,
            StartTime = _reached - Lead,
            IAmAliveTime = _reached - Lead,
        };
        var table = services.GetRequiredService<IMembershipTable>();
        var rows = await table.ReadAllAsync(cancellationToken);
        Assert.True(await table.InsertRowAsync(row, rows.Version.Next(), cancellationToken));
    }
}
