using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Queues;

namespace Throttle.Tests.Server.Http;

/// <summary>Calls about many items. The queue is paused, so its work becomes dead letters by age, and retried ones wait.</summary>
public sealed class BulkWorkTests : IAsyncLifetime
{
    private TestNode _node = null!;

    private IWorkQueues Queues => _node.Node.Services.GetRequiredService<IWorkQueues>();

    public async Task InitializeAsync() => _node = await TestNode.StartAsync("""
        version: 1
        rules:
          - id: mail
            key: [user]
            limit: { algorithm: queue, capacity: 150, drain: 100/s, max-age: 1m }
            deliver: { url: "http://127.0.0.1:1/", paused: true }
        """);

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData("retry-failed", """ "key":"a" """, 2, 3, 4)]
    [InlineData("retry-failed", """ "allKeys":true """, 5, 3, 3)]
    [InlineData("remove-failed", """ "key":"a" """, 2, 1, 3)]
    [InlineData("remove-failed", """ "key":"" """, 0, 1, 5)]
    [InlineData("remove-failed", """ "allKeys":true """, 5, 1, 0)]
    [InlineData("clear-queue", """ "key":"a" """, 1, 0, 5)]
    public async Task Call_ChangesOnlyTheNamedWork_AndIsAudited(string action, string scope, int count, int waiting, int failed)
    {
        await FailAsync("a", 2);
        await FailAsync("b", 3);
        await Queues.EnqueueAsync("mail", "a", new("waiting", default));

        using var response = await _node.PostAsync($"/v1/rules/mail/{action}", $$"""{ {{scope}}, "reason":"outage" }""");

        Assert.Equal($$"""{"count":{{count}}}""", (await response.Content.ReadAsStringAsync()).TrimEnd());
        var status = await Queues.InspectAsync("mail", "a");
        Assert.Equal(waiting, status.Length + status.Retrying);
        Assert.Equal(failed, await Queues.ListDeadLettersAsync("mail").CountAsync());
        var entry = (await GetAsync("/v1/audit")).GetProperty("entries")[0];
        Assert.Equal(action, entry.GetProperty("action").GetString());
        Assert.Equal($"{count} outage", $"{entry.GetProperty("before")} {entry.GetProperty("comment")}");
    }

    [Theory]
    [InlineData("POST", "/v1/rules/mail/remove-failed", "")]
    [InlineData("POST", "/v1/rules/mail/remove-failed", "{}")]
    [InlineData("POST", "/v1/rules/mail/remove-failed", """{"key":null}""")]
    [InlineData("POST", "/v1/rules/mail/remove-failed", """{"key":"a","allKeys":true}""")]
    [InlineData("POST", "/v1/rules/mail/remove-failed", """{"key":"a","id":"0"}""")]
    [InlineData("POST", "/v1/rules/mail/clear-queue", """{"key":null}""")]
    [InlineData("DELETE", "/v1/failed/mail", null)]
    [InlineData("DELETE", "/v1/failed/mail/a?id=", null)]
    [InlineData("DELETE", "/v1/queues/mail/a", null)]
    [InlineData("GET", "/v1/failed/mail/a?after=b", null)]
    public async Task Call_WithAnUnclearScope_IsRefused(string method, string path, string? body)
    {
        await FailAsync("a", 1);

        using var response = await _node.SendAsync(new(method), path, body);

        await TestNode.ProblemAsync(response, 400);
        Assert.Equal(1, (await Queues.InspectAsync("mail", "a")).Failed);
    }

    [Theory]
    [InlineData("/v1/failed/mail?limit=1", 100, 0, "100 2 1")]
    [InlineData("/v1/failed/mail?limit=1", 101, 0, "100 1 2 1")]
    [InlineData("/v1/failed/mail?limit=100", 250, 0, "100 100 53")]
    [InlineData("/v1/failed/mail?limit=100", 20, 65_536, "16 7")]
    [InlineData("/v1/failed/mail?key=a~b", 100, 0, "100")]
    [InlineData("/v1/failed/mail?key=a~b", 101, 0, "100 1")]
    [InlineData("/v1/failed/mail/a~b?limit=2", 5, 0, "2 2 1")]
    [InlineData("/v1/failed/mail/a~b?limit=100", 20, 65_536, "16 4")]
    public async Task List_OfALargeKey_HasEachItemOnceInBoundedPages(string path, int items, int bytes, string sizes)
    {
        await FailAsync("a~b", items, bytes);
        await FailAsync("failed-after~1~a", 2);
        await FailAsync("z", 1);

        List<JsonElement> pages = [await GetAsync(path)];
        while (pages.Count < 10 && pages[^1].TryGetProperty("next", out var next))
        {
            pages.Add(await GetAsync($"{path}&after={Uri.EscapeDataString(next.GetString()!)}"));
        }

        Assert.Equal(sizes, string.Join(' ', pages.Select(page => page.GetProperty("failed").GetArrayLength())));
        Assert.Distinct(pages.SelectMany(page => page.GetProperty("failed").EnumerateArray()).Select(item => item.GetRawText()));
    }

    [Fact]
    public async Task Show_AfterARetry_CountsItsItemsAndWarnsOfThePause()
    {
        await FailAsync("a", 200);
        await Queues.RetryDeadLettersAsync("mail", "a");

        var shown = await GetAsync("/v1/queues/mail/a");

        Assert.Equal(1, shown.GetProperty("length").GetInt32());
        Assert.Equal(199, shown.GetProperty("retrying").GetInt32());
        Assert.Contains("paused", shown.GetProperty("warning").GetString(), StringComparison.Ordinal);
    }

    private async Task<JsonElement> GetAsync(string path) => JsonElement.Parse(await _node.Client.GetStringAsync(path));

    private async Task FailAsync(string key, int count, int bytes = 0)
    {
        foreach (var ids in Enumerable.Range(0, count).Chunk(10))
        {
            foreach (var id in ids)
            {
                Assert.True((await Queues.EnqueueAsync("mail", key, new($"{id}", new byte[bytes]))).IsAccepted);
            }

            await _node.AdvanceAsync("2m");
            await Eventually.IsTrueAsync(async () => (await Queues.InspectAsync("mail", key)).Length == 0, "the work has expired");
        }
    }
}
