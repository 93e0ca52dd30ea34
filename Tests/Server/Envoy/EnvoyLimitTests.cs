using System.Text.Json;
using Google.Protobuf;
using Throttle.Server.Envoy;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Grpc.Protocol;
using Throttle.Tests.Server.Grpc;

namespace Throttle.Tests.Server.Envoy;

/// <summary>Limits hold under the calls that proxies make. The configuration answers the domain <c>edge</c>, and rules all others.</summary>
public sealed class EnvoyLimitTests : IAsyncLifetime
{
    private const string Config = """
        domain: edge
        descriptors:
          - { key: real, rate_limit: { name: real, unit: day, requests_per_unit: 2 } }
          - { key: team, rate_limit: { unit: day, requests_per_unit: 1000 } }
          - { key: path, value: /a/login, descriptors: [{ key: id, rate_limit: &two { unit: day, requests_per_unit: 2 } }] }
          - { key: path, value: '/search?*', rate_limit: *two }
          - { key: path, value: /caf%C3%A9, rate_limit: *two }
          - { key: path, value: '/my%20files/*', share_threshold: true, rate_limit: *two }
          - { key: host, value: 'Shop.example:8443', rate_limit: *two }
          - { key: quota, quota_mode: true, rate_limit: *two }
          - { key: small, quota_mode: true, rate_limit: &one { unit: day, requests_per_unit: 1 } }
          - { key: trial, shadow_mode: true, rate_limit: *one }
          - { key: trial, value: zero, shadow_mode: true, rate_limit: { unit: day, requests_per_unit: 0 } }
          - { key: trial, value: quota, shadow_mode: true, quota_mode: true, rate_limit: *one }
          - { key: trial, value: replacing, shadow_mode: true, rate_limit: { <<: *one, replaces: [{ name: real }] } }
        """;

    private const string Rules = """
        version: 1
        rules:
          - { id: real, key: [real], limit: &two { algorithm: fixed-window, limit: 2, window: 1d } }
          - { id: login, match: { path: /a/login }, key: [id], limit: *two }
          - { id: search, match: { path: '/search?*' }, limit: *two }
          - { id: cel, match: { request.url_path: /cel }, limit: *two }
          - { id: priced, cost: size, limit: *two }
          - { id: trial, cost: weight, mode: shadow, limit: *two }
          - { id: billed, key: [payer], limit: { algorithm: fixed-window, limit: 9, calendar: month, billing-day-by: day } }
          - { id: jobs, key: [job], limit: { algorithm: concurrency, limit: 1, lease: 1h } }
          - { id: team, key: [team], limit: { algorithm: fixed-window, limit: 1000, calendar: month } }
          - { id: token, key: [token], limit: { algorithm: token-bucket, capacity: 1000, refill: 1/s } }
          - { id: debt, key: [debt], limit: { algorithm: token-bucket, capacity: 1000, refill: 1/s, debt: 5000 } }
          - { id: leaky, key: [leaky], limit: { algorithm: leaky-bucket, capacity: 1000, leak: 1/s } }
          - { id: gcra, key: [gcra], limit: { algorithm: gcra, burst: 1000, rate: 1/s } }
          - { id: log, key: [log], limit: { algorithm: sliding-log, limit: 1000, window: 1d } }
          - { id: sliding, key: [sliding], limit: { algorithm: sliding-window, limit: 1000, window: 1d } }
          - { id: credits, key: [credits], limit: { algorithm: credits, max: 1000, initial: 1000 } }
          - { id: fair, key: [fair], limit: { algorithm: fair-share, burst: 1000, rate: 1/s, by: domain } }
          - { id: plans, key: [plans], limit: { by: domain, default: *two, llm: { algorithm: sliding-log, limit: 1000, window: 1d } } }
          - { id: spacing, key: [spacing], limit: { algorithm: spacing, interval: 1h } }
          - { id: queue, key: [queue], limit: { algorithm: queue, capacity: 10, drain: 1/h } }
        """;

    private static readonly string[] Domains = ["edge", "team/route"];

    private EnvoyTestNode _node = null!;
    private EnvoyOptions _options = null!;

    public async Task InitializeAsync() =>
        _node = await EnvoyTestNode.StartAsync([new("a.yaml", Config)], configure: options => _options = options, rules: Rules, node: GrpcCaller.Listen);

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Cost_AfterTheResponse_CountsUnderEveryAlgorithm()
    {
        foreach (var rule in "team token debt leaky gcra log sliding credits fair plans spacing queue".Split(' '))
        {
            Assert.Equal((rule, rule is "spacing" or "queue" ? 1 : 2), (rule, await PassedAsync($"llm: {rule}=a+0", $"llm: {rule}=a+600")));
            Assert.Equal((rule, 1), (rule, await PassedAsync($"llm: {rule}=b+0", $"llm: {rule}=b+{ulong.MaxValue}")));
        }

        // A debt of 200 is repaid after 200 seconds.
        await _node.Node.AdvanceAsync("200s");
        Assert.Equal(0, await PassedAsync("llm: debt=a"));
        await _node.Node.AdvanceAsync("1s");
        Assert.Equal(1, await PassedAsync("llm: debt=a"));
    }

    [Fact]
    public async Task Cost_ThatOneLimitRefuses_CountsForTheOthers()
    {
        _options.AllOrNone = true;
        Assert.Equal(2, await PassedAsync("llm: team=a+0", "llm: team=a,real=a,size=x+600"));
        Assert.Equal(2, await PassedAsync("edge: team=a+0", "edge: team=a+600; real=a+600"));
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 2)]
    public async Task Cost_OnTheRequest_CountsIfRefusedHitsDo(bool countsRefused, int passed)
    {
        _options.CountRefused = countsRefused;
        foreach (var domain in Domains)
        {
            Assert.Equal(passed, await PassedAsync($"{domain}: team=a", $"{domain}: team=a", 600));
        }
    }

    [Fact]
    public async Task Path_HoweverItIsWritten_CountsOnce()
    {
        string[] paths =
        [
            "/a/login?next", "//a//login", "/a/%6Cogin#x", "/a%2flogin", "/a\\login", "/x//../a/login",
            "/x%2Fy/../a%2Flogin", "/a/login%0A", "/a/%zz/../login", "/a/%00/../login", "http://h/a/login",
            "/A/Login", "/a/login/", "/A%2FLOGIN/",
        ];
        foreach (var (domain, (id, path)) in Domains.SelectMany(domain => paths.Index().Select(path => (domain, path))))
        {
            Assert.Equal((domain, path, 2, 0), (domain, path, await PassedAsync($"{domain}: path={path},id={id}"), await PassedAsync($"{domain}: path=/a/login,id={id}")));
            Assert.Equal("OVER_LIMIT", Assert.Single((await AskAsync($"{domain}: path={path},id={id}")).GetProperty("statuses").EnumerateArray()).GetProperty("code").GetString());
        }

        (_options.IgnorePathCase, _options.IgnoreLastSlash) = (false, false);
        Assert.Equal(4, await PassedAsync("d: path=/A/Login/,id=0"));
        (_options.IgnorePathCase, _options.IgnoreLastSlash) = (true, true);
        Assert.Equal(0, await PassedAsync("d: path=/A/Login/,id=0"));
        Assert.Equal(2, await PassedAsync("d: request.url_path=/CEL/"));
    }

    [Theory]
    [InlineData("edge: path=/caf%C3%A9", "edge: path=//caf%c3%a9?x")]
    [InlineData("edge: path=/my%20files/a", "edge: path=//my%20%66iles/b?x")]
    [InlineData("edge: host=Shop.example:8443", "edge: host=SHOP.example.:8443")]
    [InlineData("edge: path=/search?q", "edge: path=//%73earch?q")]
    [InlineData("d: path=/search?q", "d: path=//%73earch?q")]
    public async Task Limit_NotWrittenInNormalForm_HoldsForEverySpelling(string written, string other) =>
        Assert.Equal((2, 0), (await PassedAsync(other), await PassedAsync(written)));

    [Fact]
    public async Task Limit_ThatNamesAQuery_MatchesOnlyPathsWithOne()
    {
        foreach (var domain in Domains)
        {
            Assert.Equal((2, 4, 4), (await PassedAsync($"{domain}: path=/search?q"), await PassedAsync($"{domain}: path=/search"), await PassedAsync($"{domain}: path=/100%")));
        }
    }

    [Fact]
    public async Task Value_OfAnyLength_HasItsOwnBucket()
    {
        foreach (var (domain, length) in Domains.SelectMany(domain => new[] { 330, 1_200, 60_000 }.Select(length => (domain, length))))
        {
            var call = $"{domain}: real={new string('€', length)}";
            Assert.Equal((2, 2), (await PassedAsync($"{call}a"), await PassedAsync($"{call}b")));
        }

        var everywhere = string.Join("; ", Enumerable.Repeat($"real={new string('x', 60_000)}", 30));
        Assert.Equal(429, (await _node.AskGrpcAsync(EnvoyTestNode.BodyOf($"edge: {everywhere}"))).Status);
    }

    [Theory]
    [InlineData("envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit")]
    [InlineData("kuadrant.service.ratelimit.v1.RateLimitService/Report")]
    public async Task Value_ThatIsNotUtf8_Counts(string method)
    {
        using var caller = new GrpcCaller(_node.Node.Node);
        var message = RateLimitRequest.Parser.ParseJson(EnvoyTestNode.BodyOf("d: real=caf~ü", 2)).ToByteArray();
        message.AsSpan().Replace((byte)'~', (byte)0xE9);
        await caller.AskBytesAsync(method, message);

        Assert.Equal(0, await PassedAsync("d: real=caf%E9ü"));
    }

    [Fact]
    public async Task Value_ThatARuleCannotUse_IsRefusedUnlessTheRuleIsInShadow()
    {
        foreach (var entries in new[] { "size=x", "size=-1", "size=9007199254740992+5", "size=x+0", "payer=a,day=32" })
        {
            Assert.Equal(0, await PassedAsync($"d: {entries}"));
        }

        Assert.Equal(2, await PassedAsync("d: weight=x,real=a"));
    }

    [Fact]
    public async Task Concurrency_TakesNoLease() => Assert.Equal((4, 2), (await PassedAsync("d: job=a+5"), await PassedAsync("d: job=a,real=a")));

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task ShadowLimit_SwitchesNoOtherOff(bool isAllOrNone, bool isQuota)
    {
        (_options.AllOrNone, _options.Quota) = (isAllOrNone, isQuota);
        foreach (var trial in new[] { "spent", "zero", "quota", "replacing" })
        {
            Assert.Equal((trial, 2, 2), (trial, await PassedAsync($"edge: real={trial}; trial={trial}"), await PassedAsync($"edge: trial={trial}; quota={trial}")));
        }

        Assert.Equal(2, await PassedAsync("edge: small=a; quota=a"));
    }

    [Fact]
    public async Task GlobalShadow_OnlyCounts()
    {
        foreach (var domain in Domains)
        {
            _options.Shadow = true;
            Assert.Equal(4, await PassedAsync($"{domain}: real=a"));
            _options.Shadow = false;
            Assert.Equal(0, await PassedAsync($"{domain}: real=a"));
        }
    }

    [Fact]
    public async Task Probes_OfEnvoysService_AreAnswered()
    {
        using var caller = new GrpcCaller(_node.Node.Node);
        var health = await caller.AskAsync<HealthCheckRequest, HealthCheckResponse>("grpc.health.v1.Health/Check", new() { Service = "ratelimit" });

        Assert.Equal((HealthCheckResponse.Types.ServingStatus.Serving, "OK"), (health.Status, await _node.Node.Client.GetStringAsync("/healthcheck")));
    }

    /// <summary>Returns how many of four requests pass. Each that passes can report its cost afterwards.</summary>
    private async Task<int> PassedAsync(string request, string? report = null, long hits = 1)
    {
        var passed = 0;
        for (var i = 0; i < 4; i++)
        {
            if ((await AskAsync(request)).GetProperty("overallCode").GetString() is "OK")
            {
                passed++;
                _ = report is null ? default : await AskAsync(report, hits);
            }
        }

        return passed;
    }

    private async Task<JsonElement> AskAsync(string request, long hits = 1)
    {
        var (status, answer) = await _node.AskAsync(EnvoyTestNode.BodyOf(request, hits));
        Assert.True(status is 200 or 429, $"{answer}");
        return answer;
    }
}
