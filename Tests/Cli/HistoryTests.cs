namespace Throttle.Tests.Cli;

public sealed class HistoryTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: api, key: user, limit: { algorithm: token-bucket, capacity: 2, refill: 1/s } }
        """;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task History_OfEditsAndARollback_ShowsThemAndTheirDifference()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules), TestNode.Token);
        string[] server = ["--server", node.Addresses[0], "--token", TestNode.Token];
        var edited = _folder.Write("edited.yaml", Rules.Replace("capacity: 2", "capacity: 5", StringComparison.Ordinal));

        await RunAsync("rules", "apply", edited, "--comment", "for the fair");
        var diff = await CommandRun.RunAsync(["rules", "diff", "1", "2", .. server]);
        var present = await CommandRun.RunAsync(["rules", "diff", "1", .. server]);
        var refused = await CommandRun.RunAsync(["rules", "rollback", "1", "--if-version", "7", .. server]);
        var rollback = await RunAsync("rules", "rollback", "1");
        var history = await RunAsync("rules", "history");
        var json = await RunAsync("rules", "history", "--json", "-n", "1");
        var audit = await RunAsync("audit");

        Assert.Equal((2, "~ api\n    limit.capacity: 2 → 5\n"), (diff.ExitCode, diff.Output));
        Assert.Equal("~ api\n    limit.capacity: 5 → 2\n", present.Output);
        Assert.Equal(1, refused.ExitCode);
        ApprovedMessages.Expect("history of edits and a rollback", rollback.Output);
        Assert.Matches(@" 3 +1970-01-01 00:00:00 +admin +1 changed +rollback to version 1 *\n", history.Output);
        Assert.Matches(@" 2 +1970-01-01 00:00:00 +admin +1 changed +for the fair *\n +1 +1970-01-01 00:00:00 +start +1 added", history.Output);
        Assert.StartsWith("{\"versions\":[{\"version\":3,\"at\":0,", json.Output, StringComparison.Ordinal);
        Assert.Matches(@" 1970-01-01 00:00:00 +admin +edit-rules api +2 → 3 +rollback to", audit.Output);

        async Task<CommandRun> RunAsync(params string[] args)
        {
            var run = await CommandRun.RunAsync([.. args, .. server]);
            Assert.Equal((0, ""), (run.ExitCode, run.Error));
            return run;
        }
    }

    [Fact]
    public async Task Balances_AreAnnouncedByDiffKeptByRenameAndEndedByPurge()
    {
        const string Paid = "{ version: 1, rules: [{ id: paid, key: user, limit: { algorithm: credits, max: 100, initial: 10 } }] }";
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Paid));
        await ExpectAsync(0, "9 of 100", "check", "user=1");

        await ExpectAsync(2, "warning: paid: Balances are kept", "rules", "diff", _folder.Write("none.yaml", "{ version: 1, rules: [] }"));
        await ExpectAsync(0, "version 2", "rules", "rename", "paid", "wallet");
        await ExpectAsync(1, "needs --yes", "rules", "purge", "wallet");
        await ExpectAsync(0, "8 of 100", "check", "user=1");
        await ExpectAsync(0, "version 3", "rules", "purge", "wallet", "--yes");
        await ExpectAsync(0, "9 of 100", "check", "user=1");

        async Task ExpectAsync(int exitCode, string text, params string[] args)
        {
            var run = await CommandRun.RunAsync([.. args, "--server", node.Addresses[0]]);
            Assert.Contains(text, run.Output + run.Error, StringComparison.Ordinal);
            Assert.Equal(exitCode, run.ExitCode);
        }
    }

    [Fact]
    public async Task Audit_NothingChanged_SaysSo()
    {
        await using var node = await TestNode.StartAsync(null);
        var run = await CommandRun.RunAsync("audit", "--server", node.Addresses[0]);
        Assert.Equal(0, run.ExitCode);
        ApprovedMessages.Expect("audit nothing changed", run.Output);
    }
}
