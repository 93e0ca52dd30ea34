using Throttle.Grains.Upkeep;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>The pages of a long queue in the sweep, in an erasure and after damage.</summary>
[Trait("Category", "Exhaustive")]
public sealed class PagedWorkTests : IAsyncLifetime
{
    private readonly DataServer _server = new();

    public async Task InitializeAsync()
    {
        await _server.StartAsync();
        await _server.SendAllAsync(Enumerable.Range(0, 4).Select(i => $"POST /v1/queues/mail/acme?id={i} {new string('x', 20_000)}"));
        Assert.Equal(3, await CountPagesAsync());
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Sweep_KeepsNamedPages_AndDeletesOrphansAfterAnHour()
    {
        var page = (await _server.PagesAsync())[0];
        var orphan = page.Name with { State = "items-1" };
        await _server.Records.PutAsync(orphan, Throttle.Silo.Backups.StoreExport.Sealed(orphan, page.Value[..^5])!);

        await _server.SweepAsync(TimeSpan.FromMinutes(59));
        Assert.Equal(4, await CountPagesAsync());
        await _server.SweepAsync(TimeSpan.FromMinutes(61));

        await _server.StartAsync();
        Assert.Equal((3, 4), (await CountPagesAsync(), await LengthAsync()));
    }

    [Fact]
    public async Task Export_HasThePages()
    {
        await using var copy = new DataServer();
        await _server.StopAsync();

        await BackupTests.ImportAsync(await BackupTests.ExportAsync(_server.Offline), copy.Offline);

        await copy.StartAsync();
        Assert.Equal(4, (await copy.SendAsync("GET /v1/queues/mail/acme")).GetProperty("length").GetInt32());
    }

    [Fact]
    public async Task Erasure_DeletesThePages()
    {
        await _server.SendAsync("POST /v1/erase {'value':'acme'}");

        Assert.Empty(await _server.StoredAsync());
    }

    [Fact]
    public async Task Page_ThatIsGone_CostsOnlyItsItems()
    {
        await _server.Records.DeleteAllAsync((await _server.PagesAsync()).Take(1));

        await _server.StartAsync();

        Assert.Equal(3, await LengthAsync());
    }

    private async Task<int> CountPagesAsync() => (await _server.PagesAsync()).Length;

    private async Task<int> LengthAsync() => (await _server.SendAsync("GET /v1/queues/mail/acme")).GetProperty("length").GetInt32();
}
