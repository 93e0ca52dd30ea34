namespace Throttle.Tests.Cli;

public sealed class CreditTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Credit_OfANode_AddsOnceForItsId()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", """
            version: 1
            rules:
              - { id: prepaid, key: user, limit: { algorithm: credits, max: 100 } }
            """));
        Task<CommandRun> CreditAsync(params string[] arguments) => CommandRun.RunAsync(["credit", .. arguments, "--server", node.Addresses[0]]);

        var first = await CreditAsync("prepaid", "a/b", "60", "--id", "order-1");
        var again = await CreditAsync("prepaid", "a/b", "60", "--id", "order-1");
        var tooMuch = await CreditAsync("prepaid", "a/b", "60");
        var unnamed = await CreditAsync("prepaid", "", "1");

        Assert.Equal((0, "", 0, 1), (first.ExitCode, first.Error, again.ExitCode, tooMuch.ExitCode));
        ApprovedMessages.Expect("first", first.Output);
        ApprovedMessages.Expect("again", again.Output);
        ApprovedMessages.Expect("too much", tooMuch.Error.Replace(node.Addresses[0], "URL", StringComparison.Ordinal));
        Assert.Matches(@"^Added 1: 1 of 100 left \(credit [-0-9a-f]{36}\)\.\n$", unnamed.Output);
    }

    [Fact]
    public async Task Credit_ForAGuidWithCapitals_WarnsWithTheKeyOfRequests()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", """
            version: 1
            rules:
              - { id: prepaid, match: { path: '/c/{id}' }, key: id, limit: { algorithm: credits, max: 100 } }
            """));

        const string key = "0F8FAD5B-D9CB-469F-A165-70867728950E";
        var run = await CommandRun.RunAsync(["credit", "prepaid", key, "1", "--server", node.Addresses[0]]);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("use '0f8fad5b-d9cb-469f-a165-70867728950e'", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Debit_UnderAPlanWithDebt_TakesOnceAndShowsTheBalance()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", """
            version: 1
            rules:
              - { id: prepaid, key: user, limit: { by: plan, default: { algorithm: credits, max: 10 }, gold: { algorithm: credits, max: 100, debt: 50 } } }
            """));
        async Task<string> RunAsync(string command, string permits) =>
            (await CommandRun.RunAsync([command, "prepaid", "42", permits, "--id", permits, "--plan", "gold", "--server", node.Addresses[0]])).Output;

        Assert.Contains("60 of 100 left", await RunAsync("credit", "60"), StringComparison.Ordinal);
        Assert.StartsWith("Took 80: the balance is -20", await RunAsync("debit", "80"), StringComparison.Ordinal);
        Assert.Contains("before: the balance is -20", await RunAsync("debit", "80"), StringComparison.Ordinal);
    }
}
