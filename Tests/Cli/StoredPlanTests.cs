using Throttle.Cli.Overrides;
using Throttle.Core;

namespace Throttle.Tests.Cli;

public sealed class StoredPlanTests : IDisposable
{
    private const string Free = """
        version: 1
        rules:
          - id: api
            key: user
            limit:
              by: plan
              default: { algorithm: token-bucket, capacity: 2, refill: 1/s }
              staff: { algorithm: unlimited }
        """;

    private const string Paid = $"{Free}\n      pro: {{ algorithm: fixed-window, limit: 9, calendar: month }}";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Block_OverAStoredPlan_ShowsThePlan()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Paid));
        await RunAsync(node.Addresses[0], "overrides set api ann --plan pro");

        var set = await RunAsync(node.Addresses[0], "overrides set api ann block --until 1h");
        var list = await RunAsync(node.Addresses[0], "overrides list");

        Assert.All([set, list], run => Assert.Contains("block, then plan pro", run.Output, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Edit_ThatRemovesAPlan_CountsAndMarksTheOverridesThatRest()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Paid));
        var server = node.Addresses[0];
        var free = _folder.Write("free.yaml", Free);
        await RunAsync(server, "overrides set api ann --plan pro");
        await RunAsync(server, "overrides set api bob", "limit: 5, calendar: day");
        await RunAsync(server, "overrides set api cleo --plan staff");
        await RunAsync(server, "overrides set api dora --plan pro");
        await RunAsync(server, "overrides set api dora block --until 1h");

        const string warning = "warning: api: The overrides of 3 keys";
        Assert.Contains(warning, (await RunAsync(server, "rules diff", free)).Output, StringComparison.Ordinal);
        Assert.Contains(warning, (await RunAsync(server, "rules apply", free)).Error, StringComparison.Ordinal);
        Assert.Empty((await RunAsync(server, "rules apply", free)).Error);

        var lines = (await RunAsync(server, "overrides list")).Output.Split('\n');
        var resting = lines.Where(line => line.Contains("(resting)", StringComparison.Ordinal));
        Assert.Equal(["ann", "bob"], resting.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]));

        Assert.Empty((await RunAsync(server, "rules rollback 1")).Error);
        Assert.Contains(warning, (await RunAsync(server, "rules rollback 2")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Buckets_OfAMonthlyPlan_AreFullInDays()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Paid));
        await node.Throttle.AcquireAsync([("user", "ann"), ("plan", "pro")]);

        Assert.Contains(" 31d", (await RunAsync(node.Addresses[0], "buckets")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(59, "b*", "Removed from 'acme': block\nIt now has: plan pro\n")]
    [InlineData(60, "b*", "Removed from 'acme': stored plan pro\nIt now has: no override, so rule 'api' applies\n")]
    [InlineData(60, "a*", "Removed from 'acme': stored plan pro\nIt now has: unlimited, from the override 'a*'\n")]
    public async Task Remove_AroundTheEndOfABlockOverAPlan_SaysWhatIsGoneAndWhatIsLeft(int minutes, string pattern, string expected)
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Paid));
        var server = node.Addresses[0];
        await RunAsync(server, $"overrides set api {pattern} unlimited");
        await RunAsync(server, "overrides set api acme --plan pro");
        await RunAsync(server, "overrides set api acme block --until 1h");
        node.VirtualClock!.Advance(TimeSpan.FromMinutes(minutes));

        var run = await RunAsync(server, "overrides remove api acme");

        Assert.Equal(expected, run.Output);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Theory]
    [InlineData(false, "stored plan pro", "no override, so rule 'api' applies")]
    [InlineData(true, "stored plan trial until 1970-01-01 00:00:00Z", "plan pro")]
    public void Remove_WhileATrialEndsOrANodeLags_NamesTheRightLayer(bool lags, string removed, string left)
    {
        var before = new NodeOverride("api", "acme", "anna", Until: DateTimeOffset.UnixEpoch, Plan: "trial", Then: [new("pro")]);

        var lines = OverrideRemoval.Describe(before, lags ? before : null);

        Assert.Equal([$"Removed from 'acme': {removed}", $"It now has: {left}"], lines);
    }

    [Fact]
    public async Task Remove_WithATokenThatCannotRead_RemovesAndWarns()
    {
        var tokens = _folder.PathOf("tokens.json");
        var created = await CommandRun.RunAsync("tokens", "create", "support", "--scope", "edit", "--file", tokens);
        var rules = _folder.Write("rules.yaml", Paid);
        await using var node = await TestNode.StartAsync(rules, configure: server => server.Options.Tokens = tokens);
        string[] access = ["--server", node.Addresses[0], "--token", created.Output.Trim()];
        await CommandRun.RunAsync(["overrides", "set", "api", "acme", "--plan", "pro", .. access]);

        var run = await CommandRun.RunAsync(["overrides", "remove", "api", "acme", .. access]);

        Assert.Equal((0, "The override is removed.\n"), (run.ExitCode, run.Output));
        Assert.Contains("may have been a stored plan", run.Error, StringComparison.Ordinal);
    }

    private static Task<CommandRun> RunAsync(string server, string words, params string[] more) =>
        CommandRun.RunAsync([.. words.Split(' '), .. more, "--server", server]);
}
