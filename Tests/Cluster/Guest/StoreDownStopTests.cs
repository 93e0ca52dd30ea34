using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Client;
using Throttle.Grains.Snapshots;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application stops while its membership table is down.</summary>
[Trait("Category", "Exhaustive")]
public sealed class StoreDownStopTests : ShopHosts
{
    [RedisFact]
    public async Task Stop_AfterItsTimeout_EndsAsACrash()
    {
        var clock = new SkippingClock();
        await using var app = Build(silo =>
        {
            silo.Services.AddSingleton(new ContactClock(clock));
            silo.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(1));
        });
        await app.StartAsync();
        await UseAsync(app);
        await StopStoreAsync();

        await clock.SkipUntilAsync(app.StopAsync());

        Assert.False(app.Services.GetRequiredService<SiloStop>().IsClean);
    }
}
