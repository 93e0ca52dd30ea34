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

    private static Task<CommandRun> RunAsync(string server, string words, params string[] more) =>
        CommandRun.RunAsync([.. words.Split(' '), .. more, "--server", server]);
}
