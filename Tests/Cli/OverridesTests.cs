namespace Throttle.Tests.Cli;

public sealed class OverridesTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: api, key: user, limit: { algorithm: token-bucket, capacity: 2, refill: 1/s } }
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
