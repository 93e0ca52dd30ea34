using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;
using Throttle.Server.Hosting;
using Throttle.Silo.Backups;

namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
public sealed class UnreadableRecordTests
{
    [Fact]
    public async Task Bucket_Unreadable_ShowsInHealthAndMetricsUntilItsReset()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAllAsync(["POST /v1/buckets/prepaid/a/credit {'permits':7}", "POST /v1/queues/mail/a?id=1 {}", .. Enumerable.Repeat("POST /v1/buckets/prepaid/b/credit {'permits':1}", 40)]);
        var page = (await server.ScanAsync()).Single(raw => raw.Name.Kind() == RecordNames.Ids).Name;
        await server.DamageAsync(DataServer.Bucket("prepaid/a"), new(RecordNames.Work, RecordNames.QueueGrain, "mail/a"), page);
        await server.StartAsync();

        await Eventually.IsTrueAsync(async () => (await server.ReadAsync("/health/ready")).Contains("in the store: 3.", StringComparison.Ordinal), "the sweep has found all three");
        Assert.Matches(@"(?m)^throttle_records_unreadable\S* 3\b", await server.ReadAsync("/metrics"));
        Assert.Contains("The storage failed", await server.ReadAsync("/v1/buckets/prepaid"), StringComparison.Ordinal);
        await server.SendAsync("POST /v1/acquire {'attributes':{'prepaid':'a'}}", 503);
        Assert.Equal(40, await server.RemainingAsync("prepaid/b"));

        Assert.True((await server.SendAsync("DELETE /v1/buckets/prepaid/a", id: "reset-1")).GetProperty("reset").GetBoolean());
        await server.SendAllAsync("DELETE /v1/buckets/mail/a", "POST /v1/queues/mail/a?id=2 {}", "POST /v1/buckets/prepaid/a/credit {'permits':5}");
        await server.SendAsync("DELETE /v1/buckets/prepaid/a", id: "reset-1");
        Assert.Equal(5, await server.RemainingAsync("prepaid/a"));
        await server.SendAsync("POST /v1/buckets/prepaid/b/credit {'permits':1}");
        await Eventually.IsTrueAsync(async () => !(await server.ReadAsync("/health/ready")).Contains("Unreadable", StringComparison.Ordinal), "the warning has ended");
    }

    [Fact]
    public async Task Rules_Unreadable_StopTheStartUntilASalvageAndARuleFile()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAllAsync("DELETE /v1/rules/daily", "DELETE /v1/rules/pairs", "POST /v1/buckets/prepaid/a/credit {'permits':7}");
        await server.DamageAsync(RecordNames.Rules);

        Assert.Contains("'throttle salvage'", (await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync())).Message, StringComparison.Ordinal);
        Assert.False((await new Salvage(OfflineStore.Codec, name => Assert.Equal(RecordNames.Rules, name)).RebuildAsync(server.Folder.Root, default)).HasRules);
        Assert.Contains("--rules", (await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync(hasRuleFile: false))).Message, StringComparison.Ordinal);

        await server.StartAsync();
        Assert.Equal(7, await server.RemainingAsync("prepaid/a"));
        await server.SendAsync("POST /v1/rules/prepaid/purge");
        Assert.Equal(0, await server.RemainingAsync("prepaid/a"));
        await server.Records.PutAsync(StoreImport.Unfinished, [1]);
        Assert.Equal(StartCheck.UnfinishedImport, (await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync())).Message);
    }
}
