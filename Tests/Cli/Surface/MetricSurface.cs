using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Server;

namespace Throttle.Tests.Cli.Surface;

/// <summary>Lists Throttle's instruments as OTLP names them, and the names, types and labels that Prometheus gets.</summary>
internal static partial class MetricSurface
{
    private const string Hits = """
        {"domain":"shop","hitsAddend":9,"descriptors":[{"entries":[{"key":"enforced","value":"a"}]},{"entries":[{"key":"counted","value":"a"}]}]}
        """;

    // A metric shows its labels only after it has a sample. Add a request here for a metric that these do not reach.
    private static readonly (string Path, string Body)[] Requests =
    [
        ("/v1/acquire", """{"attributes":{"user":"metrics"},"cost":2}"""),
        ("/v1/return", """{"attributes":{"user":"metrics"}}"""),
        ("/v1/queues/mail/a?id=1", "hello"),
        ("/json", Hits),
        ("/json", Hits),
        ("/json", Hits.Replace("shop", "unknown", StringComparison.Ordinal)),
    ];

    // Regions report in the background, and only a sample of the decisions is timed.
    private static readonly string[] Late =
        ["throttle_regions_sent_total", "throttle_regions_failures_total", "throttle_regions_unused_total", "throttle_decision_duration_seconds"];

    /// <summary>Sends requests to the first server, and reads the metrics of all.</summary>
    public static async Task<IEnumerable<string>> ReadAsync(params ThrottleServer[] servers)
    {
        using var client = new HttpClient();
        foreach (var (path, body) in Requests)
        {
            using var answer = await client.PostAsync(servers[0].Addresses[0] + path, new StringContent(body));
            Assert.True(answer.IsSuccessStatusCode, $"{path}: {await answer.Content.ReadAsStringAsync()}");
        }

        await Eventually.IsTrueAsync(HasLateMetricsAsync, $"/metrics has {string.Join(", ", Late)}");
        var page = await ScrapeAsync();
        return
        [
            .. ReadInstruments(servers),
            .. TypeLine().Matches(page).Select(match => match.Value),
            .. Sample().Matches(page).SelectMany(sample => sample.Groups["label"].Captures.Select(label => $"{sample.Groups["name"]} label {label}")),
        ];

        async Task<bool> HasLateMetricsAsync()
        {
            await servers[0].Throttle.AcquireAsync([("trial", "metrics")]);
            return Late.All((await ScrapeAsync()).Contains);
        }

        async Task<string> ScrapeAsync() => string.Concat(await Task.WhenAll(servers.Select(server => client.GetStringAsync($"{server.Addresses[0]}/metrics"))));
    }

    private static IEnumerable<string> ReadInstruments(ThrottleServer[] servers)
    {
        // Other tests have meters in this process, too.
        var scopes = servers.SelectMany(server => new object?[] { server.Throttle, server.Services.GetService<IMeterFactory>() }).ToList();
        var instruments = new ConcurrentQueue<Instrument>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => instruments.Enqueue(instrument) };
        listener.Start();
        return instruments.Where(instrument => instrument.Meter.Name.StartsWith("Throttle", StringComparison.Ordinal) && scopes.Contains(instrument.Meter.Scope))
            .Select(instrument => $"{instrument.Name} in {instrument.Unit}, meter {instrument.Meter.Name}");
    }

    [GeneratedRegex(@"(?<=^# TYPE )(throttle_\w+|dotnet_\w+_current) \w+", RegexOptions.Multiline)]
    private static partial Regex TypeLine();

    [GeneratedRegex("""^(?<name>throttle_\w+)\{((?<label>\w+)="[^"]*",?)*\}""", RegexOptions.Multiline)]
    private static partial Regex Sample();
}
