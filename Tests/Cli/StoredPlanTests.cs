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

    private static Task<CommandRun> RunAsync(string server, string words, params string[] more) =>
        CommandRun.RunAsync([.. words.Split(' '), .. more, "--server", server]);
}
