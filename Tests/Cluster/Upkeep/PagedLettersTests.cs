using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Queues;
using Throttle.Grains.Upkeep;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>The pages of dead letters in the sweep, in an export, in an erasure and after damage.</summary>
[Trait("Category", "Exhaustive")]
public sealed class PagedLettersTests : IAsyncLifetime
{
    private const string Rule = "{'key':['box'],'limit':{'algorithm':'queue','capacity':100,'drain':'1/s','max-age':'1m'},"
        + "'deliver':{'url':'http://127.0.0.1:1/','paused':true}}";

    private readonly DataServer _server = new();

    public async Task InitializeAsync()
    {
        await _server.StartAsync();
        await _server.SendAsync($"PUT /v1/rules/mail {Rule}");
        await _server.SendAllAsync(Enumerable.Range(0, 16).Select(i => $"POST /v1/queues/mail/acme?id={i} {new string('x', 60_000)}"));
        await _server.StartAsync(TimeSpan.FromMinutes(2), hasRuleFile: false);
        await Eventually.IsTrueAsync(async () => await CountPagesAsync() == 8, "four pages and their hashes replace those of the queue");
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Sweep_KeepsThePagesForTheRetentionTime_AndThenEndsThemWithoutACall()
    {
        await _server.SweepAsync(TimeSpan.FromDays(13));
        Assert.Equal(8, await CountPagesAsync());
        await _server.Records.DeleteAllAsync((await _server.ScanAsync()).Where(raw => raw.Name.State == RecordNames.WorkIndex));

        await _server.StartAfterOthersAsync(TimeSpan.FromDays(15));

        await Eventually.IsTrueAsync(async () => await CountPagesAsync() == 6, "the oldest page is deleted");
        Assert.Equal(8, await CountLettersAsync(_server));
    }

    [Fact]
    public async Task Export_HasThePages()
    {
        await using var copy = new DataServer();
        await _server.StopAsync();

        await BackupTests.ImportAsync(await BackupTests.ExportAsync(_server.Offline), copy.Offline);

        await copy.StartAsync(TimeSpan.FromHours(1));
        Assert.Equal(16, await CountLettersAsync(copy));
        await copy.SendAsync("POST /v1/queues/mail/acme?id=0 x", status: 409);
    }

    [Fact]
    public async Task Erasure_DeletesThePages()
    {
        await _server.SendAsync("POST /v1/erase {'value':'acme'}");

        Assert.Empty(await _server.StoredAsync());
    }

    [Fact]
    public async Task Rule_ThatMovesToMemory_KeepsThePages()
    {
        await _server.SendAsync($"PUT /v1/rules/mail {Rule[..^1]},'durability':'memory'}}");
        Assert.Equal(16, await CountLettersAsync(_server));

        await _server.StartAsync(hasRuleFile: false);

        Assert.Equal(16, await CountLettersAsync(_server));
    }

    [Theory]
    [InlineData(0, 16)]
    [InlineData(4, 15)]
    public async Task Page_ThatIsGone_CostsOnlyItsLetters(int placeBySize, int left)
    {
        var pages = (await _server.PagesAsync()).OrderBy(raw => raw.Value.Length);
        await _server.Records.DeleteAllAsync([pages.ElementAt(placeBySize)]);

        await _server.StartAsync();

        await _server.SendAsync("POST /v1/queues/mail/acme?id=6 x", status: 409);
        Assert.Equal(left, await CountLettersAsync(_server));
    }

    private static ValueTask<int> CountLettersAsync(DataServer server) =>
        server.Server.Services.GetRequiredService<IWorkQueues>().ReadDeadLettersAsync("mail", "acme").CountAsync();

    private async Task<int> CountPagesAsync() => (await _server.PagesAsync()).Length;
}
