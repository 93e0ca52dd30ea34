using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Server;
using Throttle.Server.Envoy;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Gubernator.Protocol;
using Throttle.Server.Redis;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Redis;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Tests.Server.Failures;

/// <summary>One list of failures, asked for on one list of fronts: no answer tells of the inside, and each says when to try again.</summary>
public sealed class FailureTests
{
    private const string Secret =
        "Timeout at redis-7.internal:6379, key {throttle}/rules/per-client, ThreadPool (Worker: Busy=3), silo S10.0.0.5:11111:1\n"
        + "   at Throttle.Grains.BucketGrain.Take(Int64 permits) in /src/Grains/BucketGrain.cs:line 42";

    private static readonly string[] Fragments = ["redis-7", ":6379", "{throttle}", "ThreadPool", "Busy=", "S10.0", ":11111", "   at ", "/src/", "BucketGrain"];

    /// <summary>By name: what fails inside.</summary>
    private static readonly Dictionary<string, Func<Failure>> Kinds = new(StringComparer.Ordinal)
    {
        ["a text of another version"] = () => Failure.Parse(Secret),
        ["a failure with an id"] = () => Failure.WithNewId(FailureReason.Storage),
        ["a bug"] = () => throw new InvalidOperationException(Secret, new IOException(Secret)),
        ["a time-out"] = () => throw new TimeoutException(Secret),
        ["a queue"] = () => throw new WorkQueueException(WorkQueueFault.Unavailable, Secret),
        ["a failure thrown"] = () => throw new FailureException(Failure.Parse(Secret)),
    };

    private const string Rules = """
        version: 1
        rules:
          - { id: per-client, key: [user], on-error: deny, limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: application, match: { path: /application }, on-error: deny, limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: jobs, key: [job], on-error: deny, limit: { algorithm: concurrency, limit: 1, lease: 1m } }
          - { id: spaced, key: [user], on-error: deny, limit: { algorithm: spacing, interval: 1s } }
          - { id: adaptive, key: [user], on-error: deny, limit: { algorithm: leaky-bucket, capacity: 5, leak: 5/s, adaptive: { settable: true } } }
        """;

    private static readonly (string Method, string Path, string? Body)[] Requests =
    [
        ("POST", "/v1/acquire", """{"attributes":{"user":"1"}}"""),
        ("POST", "/v1/acquire", """[{"attributes":{"user":"1"}},{"attributes":{"user":"2"}}]"""),
        ("POST", "/v1/return", """{"attributes":{"user":"1"}}"""),
        ("POST", "/v1/start", """{"attributes":{"user":"1"},"at":1}"""),
        ("POST", "/v1/started", """{"attributes":{"user":"1"},"at":1,"ago":0}"""),
        ("GET", "/v1/forward-auth?user=1", null),
        ("GET", "/v1/buckets/per-client/1", null),
        ("PUT", "/v1/buckets/adaptive/1", """{"factor":1}"""),
        ("DELETE", "/v1/buckets/per-client/1", null),
        ("POST", "/v1/queues/mail/1?id=1", "x"),
        ("GET", "/v1/queues/mail/1", null),
        ("DELETE", "/v1/queues/mail/1?id=1", null),
        ("GET", "/v1/failed/mail/1", null),
        ("POST", "/v1/failed/mail/1", """{"id":"1"}"""),
        ("DELETE", "/v1/failed/mail/1?id=1", null),
        ("POST", "/v1/rules/mail/retry-failed", """{"allKeys":true}"""),
        ("POST", "/v1/rules/mail/remove-failed", """{"key":"1"}"""),
        ("POST", "/v1/rules/mail/clear-queue", """{"key":"1"}"""),
        ("GET", "/v1/usage", null),
        ("GET", "/v1/search?key=1", null),
        ("GET", "/v1/explain?rule=per-client&key=1", null),
        ("POST", "/v1/GetRateLimits", """{"requests":[{"name":"n","uniqueKey":"1","hits":1,"limit":5,"duration":1000}]}"""),
        ("POST", "/json", """{"domain":"d","descriptors":[{"entries":[{"key":"a","value":"1"}]}]}"""),
        ("POST", "/json", """{"domain":"throttle","descriptors":[{"entries":[{"key":"user","value":"1"}]}]}"""),
        ("POST", "/throttle", """{"key":"k","max_burst":9,"count_per_period":1,"period":60}"""),
        ("PUT", "/v1/rules/per-client", """{"limit":{"algorithm":"token-bucket","capacity":1,"refill":"1/s"}}"""),
        ("PUT", "/v1/rules", """{"version":1,"rules":[]}"""),
        ("DELETE", "/v1/rules/per-client", null),
        ("GET", "/application", null),
    ];

    private static readonly string[][] Commands =
    [
        ["CL.THROTTLE", "k", "9", "1", "60"],
        ["THROTTLE", "k", "9", "1", "60"],
        ["THROTTLE.ACQUIRE", "per-client", "1"],
        ["THROTTLE.PEEK", "per-client", "1"],
        ["THROTTLE.RETURN", "per-client", "1"],
        ["THROTTLE.RESET", "per-client", "1"],
    ];

    private static readonly (string Method, IMessage Message)[] Calls =
    [
        ("envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit", EnvoyCall("d", "a")),
        ("envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit", EnvoyCall("throttle", "user")),
        ("kuadrant.service.ratelimit.v1.RateLimitService/Report", EnvoyCall("d", "user")),
        ("pb.gubernator.V1/GetRateLimits", new GetRateLimitsReq { Requests = { new RateLimitReq { Name = "n", UniqueKey = "1", Hits = 1, Limit = 5, Duration = 1000 } } }),
        ("throttle.v1.Throttle/Acquire", new Throttle.Remote.Protocol.AcquireRequest { Attributes = { ["user"] = "1" } }),
        ("throttle.v1.Throttle/Return", new Throttle.Remote.Protocol.ReturnRequest { Request = new() { Attributes = { ["user"] = "1" } } }),
        ("throttle.v1.Throttle/GetBucket", new Throttle.Remote.Protocol.BucketRequest { Rule = "per-client", Key = "1" }),
        ("throttle.v1.Throttle/ResetBucket", new Throttle.Remote.Protocol.BucketRequest { Rule = "per-client", Key = "1" }),
        ("throttlecrab.RateLimiter/Throttle", new Throttle.Server.Throttlecrab.Protocol.ThrottleRequest { Key = "k", MaxBurst = 9, CountPerPeriod = 1, Period = 60 }),
    ];

    public static TheoryData<string> Names => new(Kinds.Keys);

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Answer_WhateverFails_TellsNothingOfTheInside(string kind)
    {
        await using var host = await StartAsync(Kinds[kind]);
        using var client = new HttpClient { BaseAddress = new(host.Address) };
        var answers = 0;
        foreach (var (method, path, body) in Requests)
        {
            using var request = new HttpRequestMessage(new(method), path) { Content = body is null ? null : new StringContent(body, null, "application/json") };
            using var response = await client.SendAsync(request);
            var text = $"{response.Headers}\n{await response.Content.ReadAsStringAsync()}";
            AssertSilent($"{method} {path}", text);
            Assert.False(response.StatusCode == HttpStatusCode.NotFound, $"{method} {path} is not there: {text}");
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
            {
                answers++;
                Assert.Equal("1", Assert.Single(response.Headers.GetValues("Retry-After")));
                AssertRetries($"{method} {path}", await response.Content.ReadAsStringAsync());
            }
        }

        Assert.True(answers > 0 || kind is "a bug" or "a time-out", "Nothing answered 503.");
        using var redis = new RedisClient(host.Redis);
        foreach (var command in Commands)
        {
            AssertSilent(command[0], redis.Ask(command));
        }

        using var grpc = new GrpcCaller(host.Server);
        foreach (var (method, message) in Calls)
        {
            AssertSilent(method, await grpc.AskRawAsync(method, message.ToByteArray()));
        }
    }

    [Fact]
    public async Task Answer_OfADecision_HasTheReasonTheIdAndASecond()
    {
        var failure = Failure.WithNewId(FailureReason.Storage);
        await using var host = await StartAsync(() => failure);
        using var client = new HttpClient { BaseAddress = new(host.Address) };
        using var response = await client.PostAsync("/v1/acquire", new StringContent("""{"attributes":{"user":"1"}}"""));
        using var answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal(503, (int)response.StatusCode);
        Assert.Equal($"The storage failed (failure {failure.Id}).", answer.RootElement.GetProperty("error").GetString());
        Assert.Equal(1, answer.RootElement.GetProperty("retryAfter").GetDecimal());

        using var problem = JsonDocument.Parse(await (await client.GetAsync("/application")).Content.ReadAsStringAsync());
        Assert.Equal(failure.Id, problem.RootElement.GetProperty("failure").GetString());

        using var redis = new RedisClient(host.Redis);
        Assert.Equal($"TRYAGAIN The storage failed (failure {failure.Id}).", redis.Ask("CL.THROTTLE", "k", "9", "1", "60"));
        Assert.Contains("retry-after-ms,1000,", redis.Ask("THROTTLE.ACQUIRE", "per-client", "1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lease_WhoseBucketDoesNotAnswer_IsNotReportedAsLost()
    {
        await using var host = await StartAsync(() => Failure.Of(FailureReason.NoAnswer));
        using var client = new HttpClient { BaseAddress = new(host.Address) };
        using var redis = new RedisClient(host.Redis);
        using var grpc = new GrpcCaller(host.Server);
        var lease = LeaseText.Format("jobs", "1", Guid.NewGuid());

        foreach (var path in (string[])["/v1/renew", "/v1/return"])
        {
            using var response = await client.PostAsync(path, new StringContent($$"""{"lease":"{{lease}}"}"""));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
            Assert.Contains("\"outcomeUnknown\":true", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        Assert.StartsWith("TRYAGAIN", redis.Ask("THROTTLE.RENEW", lease), StringComparison.Ordinal);
        Assert.StartsWith("TRYAGAIN", redis.Ask("THROTTLE.RETURN", "LEASE", lease), StringComparison.Ordinal);
        var renewal = await grpc.FailAsync<Wire.RenewRequest, Wire.RenewResponse>("throttle.v1.Throttle/Renew", new() { Lease = lease });
        var end = await grpc.FailAsync<Wire.ReturnRequest, Wire.ReturnResponse>("throttle.v1.Throttle/Return", new() { Lease = lease });
        Assert.Equal((StatusCode.Unavailable, StatusCode.Unavailable), (renewal.StatusCode, end.StatusCode));
    }

    [Fact]
    public async Task Bug_IsInTheLogUnderTheIdOfTheAnswer()
    {
        var log = new RecordedLog();
        await using var host = await StartAsync(() => throw new InvalidOperationException(Secret), log);
        using var client = new HttpClient { BaseAddress = new(host.Address) };
        using var response = await client.PostAsync("/v1/acquire", new StringContent("""{"attributes":{"user":"1"}}"""));
        using var problem = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        var id = problem.RootElement.GetProperty("failure").GetString()!;
        Assert.Contains(log.Lines, line => line.Contains(id, StringComparison.Ordinal) && line.Contains("redis-7.internal", StringComparison.Ordinal));
    }

    private static RateLimitRequest EnvoyCall(string domain, string key) => new()
    {
        Domain = domain,
        Descriptors = { new RateLimitDescriptor { Entries = { new RateLimitDescriptor.Types.Entry { Key = key, Value = "1" } } } },
    };

    private static void AssertSilent(string asked, string answer) =>
        Assert.All(Fragments, fragment => Assert.False(answer.Contains(fragment, StringComparison.Ordinal), $"{asked} tells '{fragment}': {answer}"));

    private static void AssertRetries(string asked, string body)
    {
        using var json = JsonDocument.Parse(body);
        var root = json.RootElement;
        var seconds = root.TryGetProperty("retryAfter", out var retry) || root.TryGetProperty("wait", out retry) ? retry.GetDecimal() : 0;
        Assert.True(seconds > 0, $"{asked} does not say when to try again: {body}");
    }

    private static async Task<Host> StartAsync(Func<Failure> fail, ILoggerProvider? log = null)
    {
        var folder = new TempFolder();
        await File.WriteAllTextAsync(folder.PathOf("d.yaml"), "domain: d\ndescriptors:\n  - key: a\n    rate_limit: { unit: minute, requests_per_unit: 5 }\n");
        var failing = new FailingEngine(fail);
        var rules = new FailingRules(new RuleSet(RuleFileReader.Read(Rules)), fail);
        var server = new ServerBuilder(new TestEngine(
            rules,
            builder =>
            {
                if (log is not null)
                {
                    builder.Logging.AddProvider(log);
                }

                builder.Services
                    .AddSingleton(services => new ThrottleInstruments(services.GetRequiredService<IMeterFactory>()))
                    .AddSingleton<IThrottle>(services => new ThrottleEngine(
                        rules, failing, new MonotonicClock(TimeProvider.System), services.GetRequiredService<ThrottleInstruments>()))
                    .AddSingleton<IInlineLimits>(failing)
                    .AddSingleton<IWorkQueues>(failing)
                    .AddSingleton<IUsage>(failing)
                    .AddThrottleMiddleware();
            },
            routes => ((IApplicationBuilder)routes).Map("/application", branch => branch.UseThrottle())));
        server.Options.Urls = ["http://127.0.0.1:0"];
        server.Get<RedisOptions>().EndPoint = new(IPAddress.Loopback, 0);
        server.Get<EnvoyOptions>().Config = folder.Root;
        GrpcCaller.Listen(server);
        return new Host(await server.StartAsync(), folder);
    }

    /// <summary>Rules that can be read and not edited.</summary>
    private sealed class FailingRules(RuleSet current, Func<Failure> fail) : IRules
    {
        public event Action<RuleSet> Changed
        {
            add { }
            remove { }
        }

        public RuleSet Current => current;

        public KeyOverrides Overrides { get; } = new();

        public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default) => throw new FailureException(fail());

        public ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
            throw new FailureException(fail());

        public ValueTask<RuleSet> ReplaceAsync(
            IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
            throw new FailureException(fail());
    }

    private sealed class Host(ThrottleServer server, TempFolder folder) : IAsyncDisposable
    {
        public ThrottleServer Server => server;

        public string Address => server.Addresses[0];

        public IPEndPoint Redis => RedisNode.EndPointOf(server);

        public async ValueTask DisposeAsync()
        {
            await server.StopAsync();
            await server.DisposeAsync();
            folder.Dispose();
        }
    }

    private sealed class RecordedLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue($"{formatter(state, exception)} {exception}");

        public void Dispose()
        {
        }
    }
}
