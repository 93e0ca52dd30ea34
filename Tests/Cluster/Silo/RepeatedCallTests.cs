using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Server;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>Calls with an idempotency key whose repeat reaches another process.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RepeatedCallTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly string[] Calls =
    [
        """PUT /v1/rules/paid {"key":["customer|lower"],"limit":{"algorithm":"credits","max":1000}}""",
        "DELETE /v1/buckets/paid/x ",
        """POST /v1/buckets/paid/x/credit {"permits":500}""",
        """POST /v1/buckets/paid/x/debit {"permits":50}""",
        """POST /v1/holds {"attributes":{"customer":"x"},"cost":30}""",
        """POST /v1/acquire [{"rule":"paid","key":"x"},{"rule":"paid","key":"x"}]""",
        """POST /v1/return {"rule":"paid","key":"x","cost":7}""",
        """PUT /v1/overrides/paid/Y* {"limit":{"algorithm":"block"}}""",
        "DELETE /v1/overrides/paid/Y* ",
        """PUT /v1/rules/other {"match":{"path":"/other"},"limit":{"algorithm":"block"}}""",
        """POST /v1/rollback {"version":2}""",
    ];

    [Fact]
    public async Task Calls_RepeatedAtAnotherSilo_CountOnce()
    {
        var primary = FreePorts.Take();
        await using var first = await StartAsync(primary);
        await using var second = await StartAsync(FreePorts.Take());
        string[] calls = [.. Calls, """POST /throttle {"key":"k","max_burst":9,"count_per_period":1,"period":60}"""];

        await SendAsync(first, calls, areRepeated: false);
        await Eventually.IsTrueAsync(() => second.Rules.Current.Version == 4, "the second silo has the rules");
        await SendAsync(second, calls, areRepeated: true);

        await second.StopAsync(CancellationToken.None);
        await first.StopAsync(CancellationToken.None);

        Task<ThrottleServer> StartAsync(int port) =>
            SiloServer.StartAsync([("Cluster:SiloPort", $"{port}")], Start, server => server.Get<MemberOptions>().Primary = $"127.0.0.1:{primary}");
    }

    [Fact]
    public async Task Calls_RepeatedAfterARestart_CountOnce()
    {
        using var folder = new TempFolder();
        foreach (var areRepeated in (bool[])[false, true])
        {
            await using var node = await SiloServer.StartAsync([("Cluster:Data", folder.Root)], Start);
            await SendAsync(node, Calls, areRepeated);
            await node.StopAsync(CancellationToken.None);
        }
    }

    private static async Task SendAsync(ThrottleServer node, string[] calls, bool areRepeated)
    {
        using var client = new HttpClient { BaseAddress = new(node.Addresses[0]) };
        foreach (var (index, call) in calls.Index())
        {
            var parts = call.Split(' ', 3);
            using var request = new HttpRequestMessage(new(parts[0]), parts[1]) { Content = new StringContent(parts[2], null, "application/json") };
            request.Headers.Add("Idempotency-Key", $"call-{index}");
            using var response = await client.SendAsync(request);
            Assert.True(response.IsSuccessStatusCode, $"{call}: {await response.Content.ReadAsStringAsync()}");
            Assert.Equal((call, areRepeated), (call, response.Headers.Contains("Idempotent-Replayed")));
        }

        Assert.Equal((4L, 425L), (node.Rules.Current.Version, (await node.Throttle.InspectAsync("paid", "x"))!.Value.Limiter.Remaining));
        Assert.Equal(
            ["edit-rules", "reset", "credit", "debit", "return", "set-override", "remove-override", "edit-rules", "edit-rules"],
            (await node.Services.GetRequiredService<IAuditLog>().ListAsync(null, 100)).Entries.Reverse().Select(entry => entry.Action));
    }
}
