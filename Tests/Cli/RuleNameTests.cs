namespace Throttle.Tests.Cli;

public sealed class RuleNameTests
{
    [Theory]
    [InlineData("key: [' ip ']", "' ip ' never matches the attribute 'ip'")]
    [InlineData("key: ['user |lower']", "'user ' never matches the attribute 'user'")]
    [InlineData("key: [\"user\\u200B\"]", "'user\\u200B' never matches")]
    [InlineData("key: [“user”]", "never matches the attribute 'user'")]
    [InlineData("key: [ip user]", "is read as one attribute")]
    [InlineData("match: { Path: /a }", "names are case-sensitive")]
    [InlineData("match: { 'plan ': { not: free } }", "never matches the attribute 'plan'")]
    [InlineData("key: [X-Api-Key|hash]", "write 'x-api-key'")]
    [InlineData("match: { path: '/orders/:id' }", "write '/orders/{id}'")]
    [InlineData("key: [ip, UserId, x-api-key|hash, größe]", null)]
    public async Task Validate_NameThatCannotMatch_IsReportedAndLoads(string field, string? warning)
    {
        using var folder = new TempFolder();
        var file = folder.Write("rules.yaml", $"version: 1\nrules:\n  - {{ id: r, {field}, limit: {{ algorithm: sliding-log, limit: 1, window: 1m }} }}");

        var run = await CommandRun.RunAsync("rules", "validate", file);

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains(warning is null ? "is good" : "with 1 warning", run.Output, StringComparison.Ordinal);
        Assert.True(warning is null ? run.Error.Length == 0 : run.Error.Contains(warning, StringComparison.Ordinal), run.Error);
    }
}
