using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Backups;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>A store whose rules are older than its buckets.</summary>
[Trait("Category", "Exhaustive")]
public sealed class OlderRulesTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Purge_AfterTheRulesWereLostOrExportedEarly_EndsEveryBalance(bool areLost)
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAllAsync("POST /v1/buckets/prepaid/early/credit {'permits':7}");
        var first = await server.Records.ReadAsync(RecordNames.Rules);
        await server.SendAllAsync(
            "DELETE /v1/rules/daily", "DELETE /v1/rules/pairs", "DELETE /v1/rules/mail", "POST /v1/buckets/prepaid/late/credit {'permits':9}");
        await server.StopAsync();
        var store = new OfflineStore(server.Folder.Root);
        await store.ChangeAsync(records => ReplaceRulesAsync(records, areLost ? null : first), mayCreate: true, default);
        if (!areLost)
        {
            await ExportAndImportAsync(store);
        }

        await server.StartAsync();
        Assert.Equal((7, 9), (await server.RemainingAsync("prepaid/early"), await server.RemainingAsync("prepaid/late")));
        await server.SendAsync("POST /v1/rules/prepaid/purge");

        Assert.Equal((0, 0), (await server.RemainingAsync("prepaid/early"), await server.RemainingAsync("prepaid/late")));
        var versions = (await server.SendAsync("GET /v1/history")).GetProperty("versions")
            .EnumerateArray().Select(one => one.GetProperty("version").GetInt64());

        // The buckets knew version 4. After the import, the start applies the rule file first.
        Assert.Equal(areLost ? [5, 1] : [6, 5, 1], versions);
        await server.SendAsync("POST /v1/buckets/prepaid/late/credit {'permits':3}");
        await server.StartAsync();
        Assert.Equal(3, await server.RemainingAsync("prepaid/late"));
    }

    private static async Task<bool> ReplaceRulesAsync(IRecords records, RawRecord? older)
    {
        var tag = (await records.ReadAsync(RecordNames.Rules))!.Tag;
        return older is null ? await records.DeleteAsync(RecordNames.Rules, tag) : await records.WriteAsync(RecordNames.Rules, tag, older.Value) is not null;
    }

    private static async Task ExportAndImportAsync(OfflineStore store)
    {
        using var file = new MemoryStream();
        await store.ReadAsync(
            records => new StoreExport(records, OfflineStore.Codec, name => Assert.Fail($"{name}")).WriteAsync(file, _ => { }, default), default);
        var import = await StoreImport.CheckAsync(new(file, LineLimit.OfProcess), _ => { }, default);
        Assert.True(await store.ChangeAsync(records => import.WriteAsync(records, OfflineStore.Codec, replaces: true, _ => { }, default), mayCreate: true, default));
        Assert.False(await store.ChangeAsync(records => import.WriteAsync(records, OfflineStore.Codec, replaces: false, _ => { }, default), mayCreate: true, default));
    }
}
