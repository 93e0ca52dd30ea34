using Throttle.Cli.Overrides;

namespace Throttle.Tests.Cli;

public sealed class OverridesTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: api, key: user, limit: { algorithm: token-bucket, capacity: 2, refill: 1/s } }
        """;

    private const string Plans = """
        version: 1
        rules:
          - id: api
            key: user
            limit:
              by: plan
              default: { algorithm: token-bucket, capacity: 2, refill: 1/s }
              pro: { algorithm: token-bucket, capacity: 9, refill: 1/s }
        """;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Overrides_SetListedAndRemoved_AreShown()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules), TestNode.Token);
        string[] server = ["--server", node.Addresses[0], "--token", TestNode.Token];
        Task<CommandRun> RunAsync(params string[] args) => CommandRun.RunAsync([.. args, .. server]);

        Assert.Equal("There are no overrides.\n", (await RunAsync("overrides", "list")).Output);
        Assert.Equal(
            "Rule 'api' now has this limit for 'acme*' until 1970-01-01T08:00:00Z: token-bucket: capacity 100, refill 100/m\n",
            (await RunAsync("overrides", "set", "api", "acme*", "capacity: 100, refill: 100/m", "--until", "8h", "--reason", "their \"fair\"")).Output);
        Assert.Equal(
            "Rule 'api' now has this limit for 'a/b': block: reason Call us., forbidden true\n",
            (await RunAsync("overrides", "set", "api", "a/b", "{ algorithm: block, reason: Call us., forbidden: true }")).Output);
        Assert.Equal("Rule 'api' now has this limit for 'vip' until 2030-01-01T00:00:00Z: unlimited\n", (await RunAsync("overrides", "set", "api", "vip", "unlimited", "--until", "2030-01-01T00:00Z")).Output);

        var list = await RunAsync("overrides", "list", "api");
        Assert.Matches(@" api +acme\* +token-bucket: .* admin +their ""fair""", list.Output);
        var check = await CommandRun.RunAsync("check", "--server", node.Addresses[0], "user=acme-1");
        Assert.Matches(@" api, override 'acme\*' +acme-1 +allowed +99 of 100 ", check.Output);

        var removed = await RunAsync("overrides", "remove", "api", "a/b", "--reason", "paid");
        var again = await RunAsync("overrides", "remove", "api", "a/b");
        Assert.Equal((0, "The override is removed.\n", 2, "There was no such override.\n"), (removed.ExitCode, removed.Output, again.ExitCode, again.Output));
    }

    [Theory]
    [InlineData(59, "b*", "Removed from 'acme': block\nIt now has: plan pro\n")]
    [InlineData(60, "b*", "Removed from 'acme': stored plan pro\nIt now has: no override, so rule 'api' applies\n")]
    [InlineData(60, "a*", "Removed from 'acme': stored plan pro\nIt now has: unlimited, from the override 'a*'\n")]
    public async Task Remove_AroundTheEndOfABlockOverAPlan_SaysWhatIsGoneAndWhatIsLeft(int minutes, string pattern, string expected)
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Plans));
        Task<CommandRun> RunAsync(params string[] args) => CommandRun.RunAsync(["overrides", .. args, "--server", node.Addresses[0]]);
        await RunAsync("set", "api", pattern, "unlimited");
        await RunAsync("set", "api", "acme", "--plan", "pro");
        await RunAsync("set", "api", "acme", "block", "--until", "1h");
        node.VirtualClock!.Advance(TimeSpan.FromMinutes(minutes));

        var run = await RunAsync("remove", "api", "acme");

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
        var rules = _folder.Write("rules.yaml", Plans);
        await using var node = await TestNode.StartAsync(rules, configure: server => server.Options.Tokens = tokens);
        string[] access = ["--server", node.Addresses[0], "--token", created.Output.Trim()];
        await CommandRun.RunAsync(["overrides", "set", "api", "acme", "--plan", "pro", .. access]);

        var run = await CommandRun.RunAsync(["overrides", "remove", "api", "acme", .. access]);

        Assert.Equal((0, "The override is removed.\n"), (run.ExitCode, run.Output));
        Assert.Contains("may have been a stored plan", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData]
    [InlineData("block", "--plan", "pro")]
    public async Task Set_WithoutExactlyOneOfLimitAndPlan_IsRefused(params string[] args)
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules));

        var run = await CommandRun.RunAsync(["overrides", "set", "api", "1", .. args, "--server", node.Addresses[0]]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("--plan", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("api", "capacity: 0, refill: 100/m", "1h")]
    [InlineData("none", "unlimited", "1h")]
    [InlineData("api", "unlimited", "tonight")]
    public async Task Set_WithAFault_ExplainsIt(string rule, string limit, string until)
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules));

        var run = await CommandRun.RunAsync("overrides", "set", rule, "1", limit, "--until", until, "--server", node.Addresses[0]);

        Assert.Equal((1, ""), (run.ExitCode, run.Output));
        Assert.Contains(rule == "none" ? "There is no rule 'none'" : until == "tonight" ? "'until' is 'tonight'" : "capacity is 0", run.Error, StringComparison.Ordinal);
    }
}
