using Microsoft.Extensions.DependencyInjection;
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
        await using var app = Build(silo => silo.Services.AddSingleton(new ContactClock(clock)));
        await app.StartAsync();
        await UseAsync(app);
        await StopStoreAsync();
        using var timeout = new CancellationTokenSource(Patience.OfStep, clock);

        await clock.SkipUntilAsync(app.StopAsync(timeout.Token));

        Assert.False(app.Services.GetRequiredService<SiloStop>().IsClean);
    }
}
