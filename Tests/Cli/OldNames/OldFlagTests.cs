namespace Throttle.Tests.Cli.OldNames;

public sealed class OldFlagTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string Rules => _folder.Write("rules.yaml", "{ version: 1, rules: [{ id: all, limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }] }");

    [Theory]
    [InlineData("log", "combined", "json", """10.0.0.1 - - [17/May/2015:10:05:03 +0000] "GET / HTTP/1.1" 200 7""")]
    [InlineData("json", "jsonl", "log", """{"at":12.5,"attributes":{"user":"42"}}""")]
    public async Task Replay_WithAnOldFormat_ReadsOnlyThatFormat(string old, string current, string other, string line)
    {
        string[] replay = ["replay", "--rules", Rules, _folder.Write("input", $"{line}\n{line}\n"), "--format"];

        var run = await CommandRun.RunAsync([.. replay, old]);

        Assert.Equal((0, (await CommandRun.RunAsync([.. replay, current])).Output), (run.ExitCode, run.Output));
        Assert.Equal(1, (await CommandRun.RunAsync([.. replay, other])).ExitCode);
    }

    [Theory]
    [InlineData(true, TestNode.Token)]
    [InlineData(false, "wrong")]
    [InlineData(false, TestNode.Token, "--token", TestNode.Token)]
    public async Task RulesApply_WithAdminToken_SendsIt(bool isApplied, params string[] rest)
    {
        await using var node = await TestNode.StartAsync(null, TestNode.Token);

        var run = await CommandRun.RunAsync(["rules", "apply", Rules, "--server", node.Addresses[0], "--admin-token", .. rest]);

        Assert.Equal((isApplied, isApplied), (run.ExitCode == 0, node.Rules.Current.Rules[0].Id == "all"));
    }

    [Theory]
    [InlineData("serve --help", "--detection-time", "probe")]
    [InlineData("settings --json", "DetectionTime", "probe")]
    [InlineData("rules apply --help", "--token", "--admin-token")]
    [InlineData("rules schema", "across-regions", "replicate")]
    public async Task Help_OfACommand_ShowsOnlyTheNewName(string command, string current, string old)
    {
        var run = await CommandRun.RunAsync(command.Split(' '));

        Assert.Contains(current, run.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(old, run.Output, StringComparison.OrdinalIgnoreCase);
    }

    public void Dispose() => _folder.Dispose();
}
