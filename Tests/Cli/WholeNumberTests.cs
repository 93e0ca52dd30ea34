using System.Net;
using System.Text.Json;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Cli;

/// <summary>Whole numbers as spreadsheets and programs with floating point write them.</summary>
[Trait("Category", "Exhaustive")]
public sealed class WholeNumberTests : IDisposable
{
    private const string Rules = "version: 1\nrules: [{ id: r, cost: n, limit: { algorithm: token-bucket, capacity: 5000, refill: 1/d } }]";

    private readonly TempFolder _folder = new();

    public static TheoryData<string> TwelveHundred => ["1200.0", "1200.00", "1200.000", "1.2e3", "1.2E+03", "12000e-1", "1200.000000000000000000000000000000"];

    public static TheoryData<string> NotWhole => ["1200.5", "1200.00000000000000000000000000001", "1e-40", "-1200.0", "1e400", "9007199254740993.0"];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(TwelveHundred))]
    public async Task Cost_WithAPointOrAnExponent_IsExact(string number)
    {
        Assert.Equal([3800, 3800, 3800, 3800], await ReplayEachAsync(number));
        Assert.Equal([3800, 2600, 1400], await AskEachAsync(number));
        var check = await CommandRun.RunAsync("check", "--rules", _folder.Write("rules.yaml", Rules), "n=1", "--cost", number, "--json");
        Assert.Equal(3800, RemainingOf(check.Output));
    }

    [Theory]
    [MemberData(nameof(NotWhole))]
    public async Task Cost_ThatIsNotWholeOrOutOfRange_IsRefused(string number)
    {
        Assert.Equal([null, null, null, null], await ReplayEachAsync(number));
        Assert.Equal([null, null, null], await AskEachAsync(number));
    }

    [Theory]
    [InlineData("limit: { algorithm: token-bucket, capacity: NUMBER, refill: NUMBER/s }")]
    [InlineData("cost: NUMBER, limit: { algorithm: fixed-window, limit: NUMBER, window: 1m }")]
    [InlineData("prefetch: NUMBER, limit: { algorithm: gcra, rate: 5000/s, burst: 5000 }")]
    public void RuleFile_WithAPointOrAnExponent_HasTheSameRules(string fields) =>
        Assert.All(TwelveHundred.Cast<object[]>(), row => Assert.Equal(Read(fields, "1200"), Read(fields, (string)row[0])));

    [Fact]
    public void RuleFile_WithAPointInASumAndInTheVersion_HasTheSameRules()
    {
        const string fields = "cost: NUMBER + NUMBER * n, limit: { algorithm: block }";

        Assert.Equal(Read(fields, "6"), Read(fields, "6.0"));
        Assert.Empty(RuleFileReader.Read("""{"version": 1.0, "rules": []}"""));
    }

    [Fact]
    public async Task Number_WhosePointMaySeparateThousands_IsRefusedUnlessItIsJson()
    {
        var error = Assert.Throws<InvalidRulesException>(() => Read("limit: { algorithm: fixed-window, limit: NUMBER, window: 1m }", "10.000"));

        Assert.Equal("rules[0].limit.limit", Assert.Single(error.Faults).Path);
        Assert.Equal([null, null, null, 4990], await ReplayEachAsync("10.000"));
    }

    [Fact]
    public async Task EnvoyConfiguration_WithAPoint_HasTheSameLimit()
    {
        var file = _folder.Write("a.yaml", "domain: d\ndescriptors: [{ key: k, rate_limit: { unit: day, requests_per_unit: 1200.0 } }]");

        Assert.Contains("limit: 1200,", (await CommandRun.RunAsync("rules", "import", "--envoy", file)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replay_StatusAndBillingDayWithAPoint_AreWholeNumbers()
    {
        var rules = "version: 1\nrules: [{ id: r, match: { status: 401 }, "
            + "limit: { algorithm: fixed-window, limit: 9, calendar: month, billing-day-by: day } }]";

        Assert.Equal(8, await ReplayAsync("time,status,day\n1,401.0,15.0", rules));
    }

    private static IReadOnlyList<Rule> Read(string fields, string number) =>
        RuleFileReader.Read($"version: 1\nrules: [{{ id: r, {fields.Replace("NUMBER", number, StringComparison.Ordinal)} }}]");

    private static long RemainingOf(string answer) => JsonElement.Parse(answer).GetProperty("remaining").GetInt64();

    private async Task<long?[]> ReplayEachAsync(string number) =>
    [
        await ReplayAsync($"time,n\n1,{number}"),
        await ReplayAsync($$"""{"time":1,"n":{{number}}}"""),
        await ReplayAsync($$$"""{"at":1,"attributes":{"n":{{{number}}}}}"""),
        await ReplayAsync($$"""{"at":1,"attributes":{"n":1},"cost":{{number}}}"""),
    ];

    /// <summary>Returns the permits that are left after the only request of a log; null if the replay fails.</summary>
    private async Task<long?> ReplayAsync(string log, string rules = Rules)
    {
        var run = await CommandRun.RunAsync("replay", "--strict", "--rules", _folder.Write("rules.yaml", rules), _folder.Write("log", log), "--out", "-");
        return run.ExitCode == 0 ? RemainingOf(run.Output) : null;
    }

    private async Task<List<long?>> AskEachAsync(string number)
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules));
        using var http = new HttpClient();
        string[] bodies =
            [$"{{\"attributes\":{{\"n\":{number}}}}}", $"{{\"attributes\":{{\"n\":\"{number}\"}}}}", $"{{\"attributes\":{{\"n\":1}},\"cost\":{number}}}"];
        List<long?> remaining = [];
        foreach (var body in bodies)
        {
            using var answer = await http.PostAsync(new Uri($"{node.Addresses[0]}/v1/acquire"), new StringContent(body));
            remaining.Add(answer.StatusCode == HttpStatusCode.BadRequest ? null : RemainingOf(await answer.Content.ReadAsStringAsync()));
        }

        return remaining;
    }
}
