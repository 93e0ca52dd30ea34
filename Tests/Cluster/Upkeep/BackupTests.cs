using System.Text;
using System.Text.Json;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;
using Throttle.Silo.Backups;
using Throttle.Silo.Data;
using Throttle.Silo.Stores;
using Throttle.Tests.Cluster.Releases;
using Throttle.Tests.Cluster.Releases.Harness;

namespace Throttle.Tests.Cluster.Upkeep;

public sealed class BackupTests
{
    [BothStoresFact]
    [Trait("Category", "Exhaustive")]
    public async Task DataFolder_OfEachRelease_MovedToRedisAndThenToPostgres_HasEveryValueAndAnswer()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var postgres = await PostgresServer.StartAsync();
        foreach (var release in Fixtures.Releases)
        {
            using var folder = new TempFolder();
            FixtureFiles.Copy(Fixtures.PathOf(release, $"{Store.DataFolder}"), folder.Root);
            var (first, last) = (new OfflineStore(folder.Root), new OfflineStore(null, PostgresAddress.Parse(postgres.ConnectionString), release));
            var second = new OfflineStore(null, RedisAddress.Parse(redis.ConnectionString), $"between-{release}");

            await ImportAsync(await ExportAsync(first), second);
            await ImportAsync(await ExportAsync(second), last);

            Assert.Equal(AsImported(await ValuesAsync(first)), await ValuesAsync(second));
            Assert.Equal(AsImported(await ValuesAsync(first)), await ValuesAsync(last));
            await using var server = await FixtureServer.OpenAsync(Fixtures.PathOf(release), Store.DataFolder);
            server.OtherStore = new() { ["Cluster:Postgres"] = postgres.ConnectionString, ["Cluster:ServiceId"] = release, ["Cluster:ClusterId"] = release };
            await StoredDataTests.CompareAsync(server, release, Store.DataFolder);
            var refusal = await Assert.ThrowsAsync<IOException>(async () => await ImportAsync(await ExportAsync(first), last, replaces: true));
            Assert.Contains("active silos", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Import_OfTheExportOfARelease_HasEveryValueAndAnswer()
    {
        Assert.NotEmpty(Fixtures.ReleasesAfterTheFirst);
        foreach (var release in Fixtures.ReleasesAfterTheFirst)
        {
            using TempFolder original = new(), imported = new();
            FixtureFiles.Copy(Fixtures.PathOf(release, $"{Store.DataFolder}"), original.Root);
            await using var export = File.OpenRead(Fixtures.PathOf(release, FixtureFiles.Export));

            await ImportAsync(export, new(imported.Root));

            Assert.Equal(AsImported(await ValuesAsync(new(original.Root))), await ValuesAsync(new(imported.Root)));
            await using var server = await FixtureServer.OpenAsync(Fixtures.PathOf(release), Store.DataFolder);
            server.OtherStore = new() { ["Cluster:Data"] = imported.Root };
            await StoredDataTests.CompareAsync(server, release, Store.DataFolder);
        }
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task Records_ThatAnOwnSiloWroteAsJson_SurviveASalvageAndAreExportedWhole()
    {
        await using var redis = await RedisServer.StartAsync();
        foreach (var release in Fixtures.Releases)
        {
            var store = new OfflineStore(null, RedisAddress.Parse(redis.ConnectionString), release);
            var records = JsonElement.Parse(await File.ReadAllTextAsync(Fixtures.PathOf(release, "Json/records.json"))).EnumerateObject().ToList();
            using var folder = new TempFolder();

            var report = await store.ChangeAsync(
                async stored =>
                {
                    await Task.WhenAll(records.Select(record => stored.PutAsync(NameOf(record), Encoding.UTF8.GetBytes(record.Value.GetRawText()))));
                    await stored.PutAsync(RecordNames.Clock, RecordChecksum.Seal(RecordNames.Clock, [0]));
                    return await new Salvage(OfflineStore.Codec, name => Assert.Fail($"{name} is damaged.")).RepairAsync(stored, isDryRun: false, default);
                },
                mayCreate: false,
                default);
            await ImportAsync(await ExportAsync(store), new(folder.Root));

            Assert.Equal(records.Count, report.Kept);
            await using var server = await FixtureServer.OpenAsync(Fixtures.PathOf(release), Store.DataFolder);
            server.OtherStore = new() { ["Cluster:Data"] = folder.Root };
            FixtureFiles.Read<string>(Fixtures.PathOf(release, $"Json/{FixtureFiles.Texts}")).ToList().ForEach(text => server.Texts[text.Key] = text.Value);
            await StoredDataTests.CompareAsync(server, release, Store.Json);
        }

        // Orleans' Redis provider gets each key as it is.
        static RecordName NameOf(JsonProperty record) =>
            RecordName.Parse(record.Name) is var name && record.Value.TryGetProperty("GrainKey", out var key) ? name with { Key = key.GetString()! } : name;
    }

    [Fact]
    public async Task Import_WithAnOversizedLine_StopsReadingIt()
    {
        using var file = new MemoryStream([.. "{\"format\":\"throttle-export\",\"version\":1}\n{\"key\":\""u8, .. Enumerable.Repeat((byte)'a', 16 << 20)]);

        var fault = await Assert.ThrowsAsync<InvalidDataException>(() => StoreImport.CheckAsync(new(file, 1 << 20), _ => { }, default));

        Assert.StartsWith("line 2 has more than 1 MiB", fault.Message, StringComparison.Ordinal);
        Assert.InRange(file.Position, 0, 5 << 20);
    }

    [Fact]
    public async Task Export_WithAStoredPlan_BringsItBack()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAsync("PUT /v1/overrides/plans/a {'plan':'trial'}");
        var export = await ExportAsync(new(server.Folder.Root));
        await server.SendAsync("DELETE /v1/overrides/plans/a");
        await server.StopAsync();

        await ImportAsync(export, new(server.Folder.Root), replaces: true);

        await server.StartAsync();
        Assert.Equal(20, await server.RemainingAsync("plans/a"));
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Export_OfARunningServer_KeepsTheIdsOfItsCredits()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        var credits = Enumerable.Range(0, 100).Select(i => $"POST /v1/buckets/prepaid/a/credit {{'permits':1,'id':'{i}'}}").ToArray();
        await server.SendAllAsync(credits);
        var export = await ExportAsync(new(server.Folder.Root));
        await server.SendAllAsync("POST /v1/buckets/prepaid/a/debit {'permits':50}", "POST /v1/buckets/prepaid/later/credit {'permits':1}");
        await server.StopAsync();

        await ImportAsync(export, new(server.Folder.Root), replaces: true);

        await server.StartAsync();
        await server.SendAllAsync(credits);
        Assert.Equal((100, 0), (await server.RemainingAsync("prepaid/a"), await server.RemainingAsync("prepaid/later")));
    }

    [Fact]
    public async Task Import_Interrupted_ContinuesOnlyWithTheSameExport()
    {
        using var folder = new TempFolder();
        var (source, target) = (new OfflineStore(folder.PathOf("source")), new OfflineStore(folder.PathOf("target")));
        using var data = DataFolder.Open(source.Folder!);
        await PutAsync("first");
        var other = await ExportAsync(source);
        await Task.WhenAll(Enumerable.Range(0, 1200).Select(i => PutAsync($"\0\n\"😀/{i}")));
        var export = await ExportAsync(source);

        await Assert.ThrowsAsync<TimeoutException>(() => ImportAsync(export, target, report: _ => throw new TimeoutException()));

        await Assert.ThrowsAsync<IOException>(() => ExportAsync(target));
        await Assert.ThrowsAsync<IOException>(() => ImportAsync(other, target));
        Assert.Equal((true, false), (await ImportAsync(export, target), await ImportAsync(export, target)));
        await Assert.ThrowsAsync<IOException>(() => ImportAsync(other, target));
        Assert.Equal(await ValuesAsync(source), await ValuesAsync(target));

        Task PutAsync(string key) => data.Records.PutAsync(new("later", "throttle-later", key), RecordChecksum.Seal(new("later", "throttle-later", key), [1]));
    }

    internal static async Task<MemoryStream> ExportAsync(OfflineStore store)
    {
        var file = new MemoryStream();
        await store.ReadAsync(records => new StoreExport(new Throttle.Silo.Backups.JsonRecords(records), OfflineStore.Codec, name => Assert.Fail($"{name} is unreadable.")).WriteAsync(file, _ => { }, default), default);
        return file;
    }

    internal static async Task<bool> ImportAsync(Stream file, OfflineStore store, bool replaces = false, Action<long>? report = null)
    {
        var import = await StoreImport.CheckAsync(new(file, LineLimit.OfProcess), _ => { }, default);
        return await store.ChangeAsync(records => import.WriteAsync(records, OfflineStore.Codec, replaces, report ?? (_ => { }), default), mayCreate: true, default);
    }

    /// <summary>
    /// An import enters the fixtures' dead letter into its index, which releases before 0.3.0 did not have. The mark of the
    /// sweep's clock belongs to its store, so an export leaves it out.
    /// </summary>
    private static string[] AsImported(string[] values) =>
    [
        .. values.Where(value => !value.StartsWith($"{RecordNames.Clock} ", StringComparison.Ordinal))
            .Union(["work-index/throttle-work-index/failed-54 mail/a"], StringComparer.Ordinal)
            .Order(StringComparer.Ordinal),
    ];

    private static Task<string[]> ValuesAsync(OfflineStore store) => store.ReadAsync(
        records => records.PagesAsync(null, default).SelectMany(page => page)
            .Select(raw => $"{raw.Name} {(OfflineStore.Codec.Read(raw) is Grains.Queues.WorkIndexRecord index ? string.Join(' ', index.Queues) : Convert.ToHexString(StoreExport.Sealed(raw.Name, raw.Value)!))}")
            .Order(StringComparer.Ordinal).ToArrayAsync().AsTask(),
        default);

    private sealed class BothStoresFactAttribute : FactAttribute
    {
        public BothStoresFactAttribute() => Skip = Signals.Missing ?? RedisServer.Missing ?? PostgresServer.Missing;
    }
}
