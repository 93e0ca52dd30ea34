using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Throttle.Server;

namespace Throttle.Tests.Cli;

/// <summary>The commands that show who is limited, and why.</summary>
public sealed class ActivityTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: api, key: user, limit: { algorithm: token-bucket, capacity: 2, refill: 1/h } }
          - { id: trial, key: user, mode: shadow, limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }
          - { id: total, limit: { algorithm: token-bucket, capacity: 1000, refill: 1/h } }
        """;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Top_AfterRefusals_ShowsTheKeysWithMostOfThem()
    {
        await using var node = await StartAsync();
        var before = await CommandRun.RunAsync("top", "--server", node.Addresses[0]);
        await AskAsync(node, "alice", 5);
        await AskAsync(node, "bob", 3);

        var refused = await CommandRun.RunAsync("top", "api", "--server", node.Addresses[0]);
        var allowed = await CommandRun.RunAsync("top", "--allowed", "-n", "1", "--server", node.Addresses[0]);
        var json = await CommandRun.RunAsync("top", "--json", "--server", node.Addresses[0]);

        ApprovedMessages.Expect("nobody is refused", before.Output);
        Assert.Matches(@"\n +api +alice +3 *\n +api +bob +1 *\n", refused.Output);
        Assert.Matches(@"\n +total +4 *\n", allowed.Output);
        Assert.Contains("""{"rule":"api","key":"alice","count":3,"error":0}""", json.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Why_ForARefusedKey_NamesTheRuleAndItsLastDecisions()
    {
        await using var node = await StartAsync();
        var unused = await CommandRun.RunAsync("why", "alice", "--server", node.Addresses[0]);
        await AskAsync(node, "alice", 3);

        var first = await CommandRun.RunAsync("why", "alice", "--server", node.Addresses[0]);
        await AskAsync(node, "alice", 1);
        var second = await CommandRun.RunAsync("why", "alice", "--rule", "api", "--server", node.Addresses[0]);
        var json = await CommandRun.RunAsync("why", "alice", "--json", "--server", node.Addresses[0]);

        ApprovedMessages.Expect("a key that was not used", unused.Output);
        ApprovedMessages.Expect("a refused key", first.Output);
        Assert.Matches(@"\n +1970-01-01 00:00:00 +refused +1 +0 +3600 s *\n", second.Output);
        Assert.Equal(2, json.Output.Trim().Split('\n').Length);
        Assert.StartsWith("{\"rule\":{\"id\":\"api\"", json.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Why_ForACostThatNeverFits_NamesTheRuleAndNoUnusedBalance()
    {
        const string Prepaid = "\n  - { id: prepaid, key: payer, limit: { algorithm: credits, max: 100, initial: 20 } }";
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules + Prepaid));
        await node.Throttle.AcquireAsync(new([("user", "alice")], 3));

        var run = await CommandRun.RunAsync("why", "alice", "--server", node.Addresses[0]);

        Assert.Matches("^api alice: .* Refused 1 time ", run.Output);
        Assert.DoesNotContain("prepaid", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task HiddenCharacters_InKeysAndErrors_DoNotReachTheTerminal()
    {
        const string Text = "a\u202E\u2066\u2028\u200B\e\nb";
        await using var node = await StartAsync();
        await AskAsync(node, Text, 3);

        foreach (var args in new string[][] { ["top"], ["why", Text], ["reset", "api", "alice", "--reason", Text] })
        {
            var run = await CommandRun.RunAsync([.. args, "--server", node.Addresses[0]]);
            Assert.Contains("a??????b", run.Output + run.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Why_UnderAnUnknownRule_SaysSo()
    {
        await using var node = await StartAsync();

        var run = await CommandRun.RunAsync("why", "alice", "--rule", "nowhere", "--server", node.Addresses[0]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("There is no rule 'nowhere'", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_OfOneNode_ShowsItsDecisionsAndItself()
    {
        await using var node = await StartAsync();
        var before = await CommandRun.RunAsync("status", "--server", node.Addresses[0]);
        await AskAsync(node, "alice", 4);
        node.VirtualClock!.Advance(TimeSpan.FromSeconds(1));

        var run = await CommandRun.RunAsync("status", "--server", node.Addresses[0]);
        var json = await CommandRun.RunAsync("status", "--json", "--server", node.Addresses[0]);

        Assert.StartsWith("No decisions in the last minute.\n", before.Output, StringComparison.Ordinal);
        Assert.StartsWith("Last minute: 4 requests, 50.0 % refused. 99 % take at most ", run.Output, StringComparison.Ordinal);
        Assert.Matches(@"\n +local +active +", run.Output);
        Assert.Contains("\"rulesVersion\":1", json.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_WithABrokenLink_NamesItsEnds()
    {
        const string Nodes = """
            {"rulesVersion":1,"regions":[],"nodes":[
              {"name":"a","status":"active","version":"1","startedAt":1,"rulesVersion":1,"buckets":0,"storage":null,"unreachable":["b"]},
              {"name":"b","status":"active","version":"1","startedAt":1,"rulesVersion":1,"buckets":0,"storage":null,"unreachable":[]}]}
            """;
        const string Series = """{"rules":[],"latency":{"allowed":{"p50":null,"p99":null},"refused":{"p50":null,"p99":null}}}""";
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.Run(context => context.Response.WriteAsJsonAsync(JsonElement.Parse(context.Request.Path == "/v1/cluster" ? Nodes : Series)));
        await server.StartAsync();

        var run = await CommandRun.RunAsync("status", "--server", server.Urls.Single());

        Assert.Equal(["a cannot reach b."], run.Output.Split('\n').Where(line => line.Contains("cannot reach", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Tail_UntilCtrlC_ShowsRefusals()
    {
        await using var node = await StartAsync();
        await AskAsync(node, "alice", 3);
        node.VirtualClock!.Advance(TimeSpan.FromSeconds(1));

        await using var tail = ThrottleProcess.Start("tail", "api", "--server", node.Addresses[0]);
        var line = await tail.WaitForLineAsync("alice");
        tail.Interrupt();

        ApprovedMessages.Expect("a refusal", line);
        Assert.Equal(0, await tail.WaitForExitAsync());
        Assert.Equal("", tail.Error);
    }

    [Fact]
    public async Task Tail_WhenTheServerEnds_SaysSo()
    {
        var node = await StartAsync();
        await using var tail = ThrottleProcess.Start("tail", "--json", "--server", node.Addresses[0]);
        await AskAsync(node, "alice", 3);
        node.VirtualClock!.Advance(TimeSpan.FromSeconds(1));
        await tail.WaitForOutputAsync("\"key\":\"alice\"");

        await node.DisposeAsync();

        Assert.Equal(1, await tail.WaitForExitAsync());
        Assert.Contains("has ended the stream", tail.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reset_OfARefusedKey_GivesItAllPermitsAndIsAudited()
    {
        await using var node = await StartAsync();
        await AskAsync(node, "alice", 3);

        var run = await CommandRun.RunAsync("reset", "api", "alice", "--reason", "They waited long enough.", "--server", node.Addresses[0]);
        var unknown = await CommandRun.RunAsync("reset", "nowhere", "alice", "--server", node.Addresses[0]);

        Assert.Equal(0, run.ExitCode);
        ApprovedMessages.Expect("reset of a refused key", run.Output);
        Assert.Equal(2, (await node.Throttle.InspectAsync("api", "alice"))!.Value.Limiter.Remaining);
        Assert.Contains("They waited long enough.", (await CommandRun.RunAsync("audit", "--json", "--server", node.Addresses[0])).Output, StringComparison.Ordinal);
        Assert.Equal(1, unknown.ExitCode);
        ApprovedMessages.Expect("reset of an unknown rule", unknown.Error.Replace(node.Addresses[0], "SERVER", StringComparison.Ordinal));
    }

    private static async Task AskAsync(ThrottleServer node, string user, int times)
    {
        for (var i = 0; i < times; i++)
        {
            await node.Throttle.AcquireAsync(new Throttle.Core.ThrottleRequest([("user", user)]));
        }
    }

    private Task<ThrottleServer> StartAsync() => TestNode.StartAsync(_folder.Write("rules.yaml", Rules));
}
