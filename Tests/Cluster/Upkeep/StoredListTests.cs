using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Grains.Ownership;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Data;

namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
public sealed class StoredListTests
{
    [Fact]
    public async Task List_OfARemovedRule_ShowsItsBalancesAndNoQuota()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAllAsync(
            "POST /v1/buckets/plans/ann/credit {'permits':7}",
            "POST /v1/acquire {'attributes':{'plans':'ann'}}",
            "POST /v1/acquire {'attributes':{'plans':'bob'}}",
            "POST /v1/buckets/plans/eve/credit {'permits':9}",
            "DELETE /v1/rules/plans");

        Assert.Equal(["ann 7 7", "eve 9 9"], await ListAsync(server, "plans"));
        await server.StartAsync();
        Assert.Equal(["ann 7 7", "eve 9 9"], await ListAsync(server, "plans"));
        await server.SendAsync("POST /v1/rules/plans/purge");
        Assert.Empty(await ListAsync(server, "plans"));
    }

    [Fact]
    public async Task List_AfterARestartAndEdits_ShowsWhatEachOwnerWould()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAllAsync(
        [
            "POST /v1/buckets/prepaid/purged/credit {'permits':7}",
            "POST /v1/rules/prepaid/purge",
            "POST /v1/buckets/prepaid/ash/credit {'permits':7020}",
            .. Enumerable.Repeat("POST /v1/holds {'attributes':{'prepaid':'ash'},'onExpiry':'return'}", 40),
            "POST /v1/buckets/prepaid/debtor/debit {'permits':20}",
            "POST /v1/buckets/plans/resting/credit {'permits':7}",
            "POST /v1/acquire {'attributes':{'plans':'resting','plan':'trial'}}",
            .. Enumerable.Range(1, 5).Select(i => $"POST /v1/acquire {{'attributes':{{'daily':'{i}'}},'cost':{i}}}"),
            "PUT /v1/rules/daily {'key':'daily','on-change':'keep-use','limit':{'algorithm':'fixed-window','limit':500,'calendar':'day'}}",
            "PUT /v1/overrides/daily/2 {'limit':{'limit':50,'calendar':'day'}}",
            "POST /v1/rules/prepaid/rename {'to':'wallet'}",
        ]);
        await server.StartAsync(TimeSpan.FromHours(2));

        Assert.Equal(["ash 7020 7020", "debtor 0 -20"], await ListAsync(server, "wallet"));
        Assert.Equal(["resting 20 7"], await ListAsync(server, "plans"));
        Assert.Equal(["1 499 ", "2 48 ", "3 497 ", "4 496 ", "5 495 "], await ListAsync(server, "daily"));
        Assert.Equal(0, server.Server.Services.GetRequiredService<OwnedBuckets>().Count);

        // The record of this key is now written ahead.
        await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'3'}}");
        Assert.Equal((48, 7020), (await server.RemainingAsync("daily/2"), await server.RemainingAsync("wallet/ash")));
        Assert.Equal(["1 499 ", "2 48 ", "3 496 ", "4 496 ", "5 495 "], await ListAsync(server, "daily"));

        // No URL has room for this key.
        await server.Server.Throttle.AcquireAsync(new([("daily", "1" + new string('€', 999))]));
        Assert.Equal(6, (await ListAsync(server, "daily")).Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(7)]
    public async Task Keys_MoreThanOneScanKeeps_AreEachListedOnceInOrder(int limit)
    {
        using var folder = new TempFolder();
        using var records = RecordFile.Open(folder.PathOf("db"));
        using var sorted = new SortedKeys(records, TimeProvider.System, mostKeys: 7);
        string[] keys = ["", "\0", "a/b", "😀", "\uFFFD", "*", .. Enumerable.Range(0, 15).Select(i => $"{i}")];
        await Task.WhenAll(keys.Select(key => $"rule/{key}").Append("rule-2/a").Select(key => records.PutAsync(DataServer.Bucket(key), [1])));

        var listed = new List<string>();
        for (var page = 0; page <= keys.Length / limit; page++)
        {
            listed.AddRange(await sorted.ListAsync(DataServer.Bucket("rule/"), listed.LastOrDefault(), limit, default));
        }

        Assert.Equal(keys.Order(StringComparer.Ordinal), listed);
    }

    private static async Task<List<string>> ListAsync(DataServer server, string rule)
    {
        var rows = new List<string>();
        for (var after = ""; after is not null && rows.Count < 100;)
        {
            var page = default(JsonElement);
            await Eventually.IsTrueAsync(async () => !(page = await server.SendAsync($"GET /v1/buckets/{rule}?limit=2{after}")).TryGetProperty("silent", out _), "the silo answers");
            rows.AddRange(page.GetProperty("buckets").EnumerateArray()
                .Select(row => $"{row.GetProperty("key")} {row.GetProperty("remaining")} {(row.TryGetProperty("balance", out var balance) ? balance : default)}"));
            after = page.GetProperty("next").GetString() is { } next ? $"&after={next}" : null;
        }

        return rows;
    }
}
