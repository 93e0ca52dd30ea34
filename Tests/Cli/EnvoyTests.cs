using System.Net;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Cli;

public sealed partial class EnvoyTests : IDisposable
{
    private static readonly string Sample = Path.Combine(Repository.Root, "samples", "envoy.yaml");

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Import_TheSample_WritesAGoodRuleFile()
    {
        var output = _folder.PathOf("rules.yaml");

        var run = await CommandRun.RunAsync("rules", "import", "--envoy", Sample, "-o", output);

        Assert.Equal((0, ""), (run.ExitCode, run.Output));
        Assert.Equal($"'{output}' is good: 4 rules.\n", (await CommandRun.RunAsync("rules", "validate", output)).Output);
    }

    [UnixFact]
    [Trait("Category", "Exhaustive")]
    public async Task Serve_WithTheSample_SaysHowToAsk()
    {
        await using var node = ThrottleProcess.Start("serve", "--urls", "http://127.0.0.1:0", "--envoy-config", Sample, "--virtual-clock");
        var banner = await node.WaitForOutputAsync("advance");
        Assert.Contains($"by {Sample}, watched: domains 1, limits 4.\n", banner, StringComparison.Ordinal);
        var curl = Curl().Match(banner);
        using var response = await _http.PostAsync(new Uri(curl.Groups["url"].Value), new StringContent(curl.Groups["body"].Value));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Contains("\"limitRemaining\":9", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        node.Terminate();
        Assert.Equal((0, ""), (await node.WaitForExitAsync(), node.Error));
    }

    [Fact]
    public async Task Import_AllOfIt_IsSuccess()
    {
        var file = _folder.Write("a.yaml", "domain: d\ndescriptors: [{ key: k, rate_limit: { unit: day, requests_per_unit: 5 } }, { key: u, rate_limit: { unlimited: true } }]\n");
        var run = await CommandRun.RunAsync("rules", "import", "--envoy", file);
        Assert.Equal(
            (0, "version: 1\nrules:\n  - id: d-k\n    match:\n      domain: d\n    key: [k]\n    limit: { algorithm: fixed-window, limit: 5, window: 1d }\n"),
            (run.ExitCode, run.Output));
        ApprovedMessages.Expect("all of it", run.Error);
    }

    [Fact]
    public async Task Import_FaultsAndMissingFiles_AreErrorsThatNameThem()
    {
        var file = _folder.Write("a.yaml", "descriptors: [{ key: k, rate_limit: { unit: foo } }]\n");
        var none = _folder.PathOf("none");
        (string Name, string[] Arguments)[] faulty =
        [
            ("faults", [file]), ("no such configuration", [none]), ("no such folder", [Sample, "-o", Path.Combine(none, "rules.yaml")]),
        ];
        foreach (var (name, arguments) in faulty)
        {
            var run = await CommandRun.RunAsync(["rules", "import", "--envoy", .. arguments]);
            Assert.Equal((1, ""), (run.ExitCode, run.Output));
            ApprovedMessages.Expect(name, run.Error.Replace(_folder.Root, "FOLDER", StringComparison.Ordinal));
        }

        Assert.Equal(1, (await CommandRun.RunAsync("rules", "import")).ExitCode);
    }

    [Theory]
    [InlineData("--envoy-quota")]
    [InlineData("--envoy-all-or-none")]
    public async Task Serve_FlagWithoutAConfiguration_IsAnError(string flag)
    {
        var run = await CommandRun.RunAsync("serve", flag);
        Assert.Equal((1, ""), (run.ExitCode, run.Output));
        ApprovedMessages.Expect(flag, run.Error);
    }

    [GeneratedRegex("curl -i (?<url>\\S+/json) -d '(?<body>[^']*)'", RegexOptions.ExplicitCapture)]
    private static partial Regex Curl();
}
