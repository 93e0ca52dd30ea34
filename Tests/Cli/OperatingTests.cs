using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Throttle.Server;
using Throttle.Silo;

namespace Throttle.Tests.Cli;

/// <summary>Logs, and rules that an orchestrator mounts.</summary>
public sealed class OperatingTests
{
    private const string Key = "a\u001B[2J\a\r\n\u009B\u202Eb";

    [UnixTheory]
    [InlineData("", @"^\d{4}-\d\d-\d\dT[\d:.]{12}Z info: ")]
    [InlineData("systemd", "^<6>")]
    [InlineData("JSON", @"^\{""Timestamp"":""\d{4}-\d\d-\d\dT[\d:.]{12}Z""")]
    [Trait("Category", "Exhaustive")]
    public async Task Log_KeyWithControlCharacters_IsOnePrintableLine(string format, string start)
    {
        await using var node = TestProcess.Start(
            "env", $"THROTTLE_Logging__Console__FormatterName={format}", "dotnet", typeof(Throttle.Cli.Terminal).Assembly.Location,
            "serve", "--urls", "http://127.0.0.1:0", "--redis-port", "0", "--grpc-port", "0");
        var url = Regex.Match(await node.WaitForLineAsync("listens on"), @"http://[\d.:]+").Value;

        Assert.Equal(0, (await CommandRun.RunAsync("reset", "per-client", Key, "--server", url)).ExitCode);
        await node.WaitForErrorAsync("[2J");
        node.Terminate();
        await node.WaitForExitAsync();

        var line = Assert.Single(node.Error.Split('\n'), line => line.Contains("[2J", StringComparison.Ordinal));
        Assert.Matches($@"{start}[ -~]*\\u202Eb[ -~]*$", line);
        if (format == "JSON")
        {
            Assert.Equal(Key, (string?)JsonNode.Parse(line)!["State"]!["Key"]);
            Assert.All((node.Output + node.Error).TrimEnd().Split('\n'), entry => Assert.NotNull(JsonNode.Parse(entry)!["Message"]));
        }
    }

    [Theory]
    [InlineData("needs a rule file")]
    [InlineData("always follows", "--rules", "rules.yaml", "--watch", "false")]
    public async Task ReadOnly_WithoutAFileToFollow_DoesNotStart(string fault, params string[] options) =>
        Assert.Contains(fault, (await CommandRun.RunAsync(["serve", "--rules-read-only", .. options])).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("--redis", "password=hidden")]
    [InlineData("--postgres", "Password=hidden;Colour=red")]
    public async Task ConnectionString_InAFile_IsReadLikeTheOption(string option, string faulty)
    {
        using var folder = new TempFolder();
        var file = folder.Write("store", $"{faulty}\r\n");
        foreach (var command in new string[][] { ["serve"], ["export", folder.PathOf("backup")] })
        {
            var error = (await CommandRun.RunAsync([.. command, option, faulty])).Error;

            Assert.NotEmpty(error);
            Assert.Equal(error, (await CommandRun.RunAsync([.. command, $"{option}-file", file])).Error);
            Assert.Contains("both given", (await CommandRun.RunAsync([.. command, option, faulty, $"{option}-file", file])).Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Override_ThatCannotBeSaved_Warns()
    {
        using var folder = new TempFolder();
        Directory.CreateDirectory(folder.PathOf("rules.yaml.overrides"));
        await using var node = await TestNode.StartAsync(folder.Write("rules.yaml", TextOf("a")));

        var run = await CommandRun.RunAsync("overrides", "set", "a", "42", "block", "--server", node.Addresses[0]);

        Assert.Contains("a restart loses them", run.Error, StringComparison.Ordinal);
    }

    [UnixFact]
    [Trait("Category", "Exhaustive")]
    public async Task ReadOnly_OnTwoSilos_AppliesAChangeFromOneAndARevertFromBoth()
    {
        using MountedFile one = new(TextOf("a")), two = new(TextOf("a"));
        var primary = FreePorts.Take();
        await using var first = await StartSiloAsync(one, primary, primary);
        one.Swap(TextOf("b"));
        await Eventually.IsTrueAsync(() => first.Rules.Current.Version == 2, "the change is in force");

        await using var second = await StartSiloAsync(two, FreePorts.Take(), primary);
        Assert.Equal("b", second.Rules.Current.Rules[0].Id);

        one.Swap(TextOf("a"));
        await Eventually.IsTrueAsync(() => second.Rules.Current is { Version: 3, Rules: [{ Id: "a" }] }, "the revert is in force");
        await second.StopAsync();
        await first.StopAsync();
    }

    private static string TextOf(string id) => $"version: 1\nrules:\n- {{ id: {id}, key: [user], limit: {{ algorithm: token-bucket, capacity: 5, refill: 1/s }} }}\n";

    private static Task<ThrottleServer> StartSiloAsync(MountedFile rules, int port, int primary)
    {
        var server = new ServerBuilder(new SiloEngine());
        server.Bind("/no/such/folder", new Dictionary<string, string?>
        {
            ["Urls"] = "http://127.0.0.1:0",
            ["Redis:Port"] = "0",
            ["Grpc:Port"] = "0",
            ["Rules"] = rules.Path,
            ["RulesReadOnly"] = "true",
            ["Cluster:AdvertisedAddress"] = "127.0.0.1",
            ["Cluster:GatewayPort"] = "0",
            ["Cluster:SiloPort"] = $"{port}",
            ["Cluster:Primary"] = $"127.0.0.1:{primary}",
            ["Cluster:DetectionTime"] = Patience.OfDetection,
        });
        return server.StartAsync();
    }
}
