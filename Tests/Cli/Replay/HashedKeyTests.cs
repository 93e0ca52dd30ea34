namespace Throttle.Tests.Cli.Replay;

/// <summary>The command line under a rule whose key is a secret.</summary>
public sealed class HashedKeyTests
{
    private const string Secret = "T0ken";
    private const string Hash = "sha256:e78650d4a8f07cbc9f12b14a24e63c29";

    [Fact]
    public async Task Replay_ReportAndAnswers_HaveOnlyTheHash()
    {
        using var folder = new TempFolder();
        var line = $$$"""{"at":1,"attributes":{"x-api-key":"Bearer {{{Secret}}}"}}""";
        var log = folder.Write("log", $"{line}\n{line}\n");

        var run = await CommandRun.RunAsync("replay", "--rules", WriteRules(folder, "x-api-key|hash"), "--out", folder.PathOf("out"), log);

        var answers = await File.ReadAllTextAsync(folder.PathOf("out"));
        Assert.Contains(Hash, answers, StringComparison.Ordinal);
        Assert.Contains(Hash[..15], run.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, run.Output + run.Error + answers, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x-api-key", true)]
    [InlineData("x-api-key|hash", false)]
    public async Task Validate_AnUnhashedSecret_SuggestsTheHash(string key, bool isWarned)
    {
        using var folder = new TempFolder();

        var run = await CommandRun.RunAsync("rules", "validate", WriteRules(folder, key));

        Assert.Equal(isWarned, (run.Output + run.Error).Contains("'x-api-key|hash'", StringComparison.Ordinal));
    }

    private static string WriteRules(TempFolder folder, string key) => folder.Write(
        "rules.yaml", $$"""{ version: 1, rules: [{ id: r, key: [{{key}}], limit: { algorithm: sliding-log, limit: 1, window: 1m } }] }""");
}
