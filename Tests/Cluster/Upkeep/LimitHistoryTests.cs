using System.Text;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>The history of limits in a store.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LimitHistoryTests
{
    private const string Monthly = "{'limit':{'algorithm':'fixed-window','limit':1000,'calendar':'month'}}";

    [Fact]
    public async Task Sweep_KeepsTheUseThatAMissedOverrideStillCounts()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'ann'},'cost':600}");
        await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'bob'},'cost':600}");
        await server.StartAsync();

        await server.SendAsync($"PUT /v1/overrides/daily/ann {Monthly}");

        Assert.Equal(["bucket daily/ann"], await server.SweepAsync(TimeSpan.FromDays(3)));
        await server.StartAsync(TimeSpan.FromDays(3));
        Assert.Equal(400, await server.RemainingAsync("daily/ann"));
        Assert.Empty(await server.SweepAsync(TimeSpan.FromDays(40)));
    }

    [Fact]
    public async Task Erasure_RemovesTheEarlierOverridesOfTheCustomerAlone()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        foreach (var customer in (string[])["annabel", "bob"])
        {
            await server.SendAsync($"PUT /v1/overrides/daily/{customer} {Monthly}");
            await server.SendAsync($"DELETE /v1/overrides/daily/{customer}");
        }

        await server.StartAsync();
        await server.SendAsync("POST /v1/erase {'value':'annabel'}");

        Assert.Equal(["bob"], server.Server.Rules.Overrides.AllPast().Select(past => past.Value.Key));
        Assert.All(await server.ScanAsync(), raw => Assert.DoesNotContain("annabel", Encoding.UTF8.GetString(raw.Value)));
    }
}
