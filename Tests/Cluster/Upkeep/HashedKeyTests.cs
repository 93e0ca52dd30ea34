using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Server;
using Throttle.Tests.Cluster.Silo;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>A server with a data folder gets a secret in every way, and shows it nowhere.</summary>
public sealed class HashedKeyTests : IAsyncLifetime, ILoggerProvider
{
    private const string Secret = "sk-live-Zebra7Quartz";

    private const string Rules = """
        version: 1
        rules:
          - { id: daily, key: [x-api-key|hash], match: { path: /api/** }, limit: { algorithm: fixed-window, limit: 5, calendar: day } }
          - id: pairs
            key: [x-api-key|hash, path]
            match: { path: /api/** }
            limit: { algorithm: fixed-window, limit: 50, calendar: day }
          - { id: prepaid, key: [x-api-key|hash], only-by-name: true, limit: { algorithm: credits, max: 1000 } }
          - id: adaptive
            key: [x-api-key|hash]
            only-by-name: true
            limit: { algorithm: leaky-bucket, capacity: 10, leak: 1/s, adaptive: { settable: true } }
          - id: mail
            key: [x-api-key|hash]
            only-by-name: true
            limit: { algorithm: queue, capacity: 10, drain: 1/h }
            deliver: { url: "http://127.0.0.1:1/", paused: true }
        """;

    private static readonly string Hash = new KeyPart("k|hash").Normalize(Secret);

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new();
    private readonly ConcurrentQueue<string> _logged = new();
    private OtlpCollector _collector = null!;
    private ThrottleServer? _server;

    public async Task InitializeAsync()
    {
        _folder.Write("rules.yaml", Rules);
        _collector = await OtlpCollector.StartAsync();
        var telemetry = new Dictionary<string, string?>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = _collector.Address,
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
        };
        _server = await SiloServer.StartAsync(
            [
                ("Cluster:Data", _folder.Root), ("Rules", _folder.PathOf("rules.yaml")), ("Unmatched", "warn"),
                ("Log", "Throttle=Error Throttle.Grains=Error"),
            ],
            new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.Zero),
            server =>
            {
                GrpcCaller.Listen(server);
                server.Telemetry = new ConfigurationBuilder().AddInMemoryCollection(telemetry).Build();
            },
            services => services.AddLogging(log => log.AddProvider(this).AddFilter<HashedKeyTests>("Throttle", LogLevel.Trace)));
    }

    public async Task DisposeAsync()
    {
        await StopAsync();
        await _collector.DisposeAsync();
        _http.Dispose();
        _folder.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => new RecordedLog(_logged);

    void IDisposable.Dispose()
    {
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Secret_InRequestsAndSupportCalls_AppearsNowhere(bool erases)
    {
        await AskAsync();
        await SupportAsync();
        await MakeMistakesAsync();
        await ReadEverythingAsync();
        if (erases)
        {
            Assert.Contains(Hash, await SendAsync($"POST /v1/erase {{'value':'{Secret}'}}"), StringComparison.Ordinal);
            Assert.DoesNotContain(Hash, await SendAsync("GET /v1/buckets/prepaid"), StringComparison.Ordinal);
            Assert.DoesNotContain(Hash, await SendAsync("GET /v1/overrides"), StringComparison.Ordinal);
            await ReadEverythingAsync();
        }

        // The stop writes the buckets, and sends the rest of the telemetry.
        await StopAsync();
        var log = string.Join('\n', _logged);
        var files = Directory.GetFiles(_folder.Root, "*", SearchOption.AllDirectories);
        var stored = string.Concat(files.Select(file => Encoding.Latin1.GetString(File.ReadAllBytes(file))));
        AssertHidden("the log", log, witness: Hash);
        AssertHidden("the log", log, witness: "matched no rule");
        AssertHidden("the traces", _collector.TextOf("/v1/traces"), witness: "/v1/buckets/daily/{key}");
        AssertHidden("the metrics", _collector.TextOf("/v1/metrics"), witness: "throttle.decisions");
        AssertHidden("the data folder", stored.Replace("\0", "", StringComparison.Ordinal), witness: erases ? "prepaid" : Hash);
    }

    /// <summary>The witness proves that the right text was searched.</summary>
    private static void AssertHidden(string place, string text, string witness = "")
    {
        var at = text.IndexOf(Secret, StringComparison.OrdinalIgnoreCase);
        Assert.True(at < 0, $"The secret is in {place}: {text[Math.Max(0, at - 200)..Math.Max(0, at)]}");
        Assert.True(text.Contains(witness, StringComparison.Ordinal), $"'{witness}' is not in {place}.");
    }

    private async Task AskAsync()
    {
        var ask = $"{{'attributes':{{'x-api-key':'{Secret}','path':'/api/a'}}}}";
        using var grpc = new GrpcCaller(_server!);
        using var remote = new RemoteThrottle(new($"http://127.0.0.1:{grpc.Port}"), new());
        using var forwarded = new HttpRequestMessage(HttpMethod.Get, $"{_server!.Addresses[0]}/v1/forward-auth?header=X-Api-Key");
        forwarded.Headers.Add("X-Api-Key", $"bearer  {Secret}");
        forwarded.Headers.Add("X-Forwarded-For", "192.0.2.1");
        forwarded.Headers.Add("X-Forwarded-Uri", "/api/a");
        using var answer = await _http.SendAsync(forwarded);
        answer.EnsureSuccessStatusCode();

        await SendAsync($"GET /v1/explain?rule=daily&key={Secret}");
        await SendAsync($"POST /v1/acquire {ask}");
        await SendAsync($"POST /v1/holds {ask}");
        var decision = await remote.AcquireAsync([("x-api-key", Secret), ("path", "/api/a")]);
        Assert.Equal((Hash, 1), (decision.Rules[0].Key, decision.Remaining));

        await SendAsync($"POST /v1/acquire {{'rule':'daily','key':'{Secret}'}}");
        await SendAsync($"POST /v1/acquire {ask}", 429);
        await SendAsync($"POST /v1/acquire {{'attributes':{{'x-api-key':'{Secret}','path':'/unmatched'}}}}");
        await remote.RunAsync("prepaid", Secret, new CreditOp(7, "by-grpc"));
    }

    private async Task SupportAsync()
    {
        string[] namingTheHash =
        [
            $"GET /v1/search?key={Secret}",
            $"GET /v1/buckets/daily/{Secret}",
            $"GET /v1/buckets/daily?key={Secret}",
            $"GET /v1/explain?rule=daily&key={Secret}",
            $"PUT /v1/overrides/daily/{Secret} {{'limit':{{'limit':9,'calendar':'day'}}}}",
            $"PUT /v1/overrides/pairs/{Secret}%7C* {{'limit':{{'algorithm':'unlimited'}}}}",
            $"GET /v1/overrides/daily/{Secret}",
            $"POST /v1/buckets/prepaid/{Secret}/credit {{'permits':100}}",
            $"POST /v1/buckets/prepaid/debit?key={Secret} {{'permits':1}}",
            $"PUT /v1/buckets/adaptive/{Secret} {{'factor':1}}",
            $"POST /v1/queues/mail/{Secret} {{}}",
            $"GET /v1/queues/mail/{Secret}",
            $"GET /v1/failed/mail/{Secret}",
        ];
        foreach (var line in namingTheHash)
        {
            AssertHidden(line, await SendAsync(line), witness: Hash);
        }

        Assert.Contains("\"remaining\":106", await SendAsync($"GET /v1/buckets/prepaid/{Hash}"), StringComparison.Ordinal);
        Assert.Contains("true", await SendAsync($"DELETE /v1/overrides/pairs/{Secret}%7C*"), StringComparison.Ordinal);
        Assert.Contains("true", await SendAsync($"DELETE /v1/buckets/pairs/{Secret}%7C/api/a"), StringComparison.Ordinal);
        await SendAsync($"POST /v1/return {{'rule':'daily','key':'{Secret}'}}");
        await SendAsync($"POST /v1/rules/mail/retry-failed {{'key':'{Secret}'}}");
    }

    private async Task MakeMistakesAsync()
    {
        await SendAsync($"POST /v1/acquire {{'rule':'pairs','key':'{Secret}'}}");
        await SendAsync($"DELETE /v1/buckets/pairs/{Secret}");
        await SendAsync($"GET /v1/buckets/misspelled/{Secret}", 404);
        await SendAsync($"PATCH /v1/buckets/daily/{Secret}", 405);
        await SendAsync($"GET /v1/overrides/prepaid/{Secret}", 404);
        await SendAsync($"PUT /v1/overrides/daily/{Secret}* {{'limit':{{'algorithm':'block'}}}}", 400);
        await SendAsync($"PUT /v1/overrides/daily/{Secret} {{'limit':{{'limit':-1}}}}", 400);
    }

    private async Task ReadEverythingAsync()
    {
        string[] paths =
        [
            "audit", "buckets/daily", "buckets/pairs", "buckets/prepaid", "buckets/adaptive", "cluster", "failed/mail", "history",
            "overrides", "rules", "series", "top", "top?outcome=allowed", "usage", $"search?key={Hash}", $"explain?rule=daily&key={Hash}",
        ];
        foreach (var path in paths)
        {
            await SendAsync($"GET /v1/{path}");
        }

        await SendAsync("GET /metrics");
    }

    /// <summary>Sends <c>METHOD PATH BODY</c>, and searches the answer. A change has an id, so that the server stores its answer.</summary>
    private async Task<string> SendAsync(string line, int? status = null)
    {
        var parts = line.Split(' ', 3);
        using var request = new HttpRequestMessage(new(parts[0]), _server!.Addresses[0] + parts[1]);
        request.Content = parts is [_, _, var body] ? new StringContent(body.Replace('\'', '"'), Encoding.UTF8, "application/json") : null;
        if (parts[0] != "GET")
        {
            request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        }

        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        var isExpected = status is null ? response.IsSuccessStatusCode : status == (int)response.StatusCode;
        Assert.True(isExpected, $"{line}: {response.StatusCode} {text}");
        AssertHidden($"the answer to {line}", $"{response.Headers}{text}");
        return text;
    }

    private async Task StopAsync()
    {
        await using var server = Interlocked.Exchange(ref _server, null);
        await (server?.StopAsync() ?? Task.CompletedTask);
    }

    private sealed class RecordedLog(ConcurrentQueue<string> lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Enqueue($"{formatter(state, exception)} {exception}");
    }
}
