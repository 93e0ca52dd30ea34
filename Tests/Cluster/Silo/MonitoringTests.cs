using System.Text.Json;
using System.Text.RegularExpressions;
using Throttle.Server;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>The dashboard for Grafana and the alerts for Prometheus.</summary>
public sealed partial class MonitoringTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: places, match: { path: /x }, key: [user], across-regions: true, limit: { algorithm: token-bucket, capacity: 2, refill: 1/h } }
          - { id: shadow, match: { path: /x }, key: [user], mode: shadow, limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }
          - { id: login, key: [ip], on-error: local, limit: { algorithm: sliding-log, limit: 5, window: 1m } }
          - { id: cards, key: [card], on-error: deny, limit: { algorithm: token-bucket, capacity: 2, refill: 1/s } }
          - { id: mail, key: [box], limit: { algorithm: queue, capacity: 100, drain: 1/h }, deliver: { url: "http://127.0.0.1:9/" } }
        """;

    private static readonly string Alerts = Path.Combine(Repository.Root, "deploy", "prometheus", "alerts.yaml");

    [Fact]
    public async Task Queries_OfTheDashboardAndTheAlerts_UseMetricsThatExist()
    {
        using var folder = new TempFolder();
        await using var silo = await StartAsync(folder);
        using var client = new HttpClient { BaseAddress = new Uri(silo.Addresses[0]) };
        await SendAsync(client, "/v1/acquire", """[{"attributes":{"user":"a","path":"/x"}},{"attributes":{"colour":"red"}}]""");
        await SendAsync(client, "/v1/acquire", """{"attributes":{"user":"b","path":"/x"}}""");
        await SendAsync(client, "/v1/return", """{"attributes":{"user":"a","path":"/x"}}""");
        await SendAsync(client, "/v1/queues/mail/a?id=job-1", "hello");
        string metrics = "";
        await Eventually.IsTrueAsync(
            async () => (metrics = await client.GetStringAsync("/metrics")).Contains("throttle_regions_failures_total", StringComparison.Ordinal),
            "the region that does not answer was tried");

        var known = Sample().Matches(metrics).Select(match => match.Value).Append("up").ToHashSet(StringComparer.Ordinal);
        var queries = ReadQueries().Concat(AlertQuery().Matches(await File.ReadAllTextAsync(Alerts)).Select(match => match.Value)).ToList();

        Assert.NotEmpty(queries);
        Assert.All(queries, query =>
        {
            var used = Metric().Matches(query).Select(match => match.Value).ToList();
            Assert.NotEmpty(used);
            Assert.All(used, metric => Assert.Contains(metric, known));
        });
        await silo.StopAsync(CancellationToken.None);
    }

    [PromtoolFact]
    public async Task Queries_OfTheDashboard_AreValid()
    {
        using var folder = new TempFolder();
        var rules = ReadQueries().Select((query, i) => new
        {
            record = $"query{i}",
            expr = Variable().Replace(query.Replace("$__rate_interval", "1m", StringComparison.Ordinal), ".*"),
        });
        var file = folder.Write("queries.yaml", JsonSerializer.Serialize(new { groups = new[] { new { name = "dashboard", rules } } }));

        var run = await TestProcess.RunAsync("promtool", "check", "rules", file);

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }

    [PromtoolFact]
    public async Task Alerts_WithTheirTests_FireWhenTheyShould()
    {
        var run = await TestProcess.RunAsync("promtool", "test", "rules", Path.ChangeExtension(Alerts, ".test.yaml"));

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }

    [Fact]
    public async Task Alerts_All_HaveATestAndInstructions()
    {
        var names = AlertName().Matches(await File.ReadAllTextAsync(Alerts)).Select(match => match.Groups[1].Value).ToList();
        var tests = await File.ReadAllTextAsync(Path.ChangeExtension(Alerts, ".test.yaml"));
        var document = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "operations.md"));

        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.Contains($"alertname=\"{name}\"", tests, StringComparison.Ordinal));
        Assert.Equal(names, Section().Matches(document).Select(match => match.Groups[1].Value));
        Assert.Equal(
            names.Select(name => $"docs/operations.md#{name.ToLowerInvariant()}"),
            Runbook().Matches(await File.ReadAllTextAsync(Alerts)).Select(match => match.Groups[1].Value));
    }

    private static List<string> ReadQueries()
    {
        using var dashboard = JsonDocument.Parse(File.ReadAllText(Path.Combine(Repository.Root, "deploy", "grafana", "throttle.json")));
        return [.. dashboard.RootElement.GetProperty("panels").EnumerateArray()
            .Where(panel => panel.TryGetProperty("targets", out _))
            .SelectMany(panel => panel.GetProperty("targets").EnumerateArray())
            .Select(target => target.GetProperty("expr").GetString()!)];
    }

    private static Task<ThrottleServer> StartAsync(TempFolder folder) => SiloServer.StartAsync(
    [
        ("Cluster:Data", folder.PathOf("data")),
        ("Rules", folder.Write("rules.yaml", Rules)),
        ("Certificate", folder.Write("server.pem", TestCertificate.Pem(days: 30))),
        ("Regions:Name", "here"),
        ("Regions:Peers", "http://127.0.0.1:9"),
        ("Regions:Token", "token-of-the-regions"),
    ]);

    private static async Task SendAsync(HttpClient client, string path, string body)
    {
        using var answer = await client.PostAsync(path, new StringContent(body));
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>The name at the beginning of a sample.</summary>
    [GeneratedRegex("^[a-z_]+(?=\\{)", RegexOptions.Multiline)]
    private static partial Regex Sample();

    [GeneratedRegex(@"\b((throttle|http|dotnet|process)_\w+|up)\b(?=[\s{)\[]|$)")]
    private static partial Regex Metric();

    [GeneratedRegex(@"(?<=^ +expr: )(.|\n {10})+", RegexOptions.Multiline)]
    private static partial Regex AlertQuery();

    [GeneratedRegex("^ +- alert: (.+)$", RegexOptions.Multiline)]
    private static partial Regex AlertName();

    [GeneratedRegex("^ +runbook: (.+)$", RegexOptions.Multiline)]
    private static partial Regex Runbook();

    [GeneratedRegex("^### (Throttle.+)$", RegexOptions.Multiline)]
    private static partial Regex Section();

    [GeneratedRegex(@"\$\w+")]
    private static partial Regex Variable();
}
