using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Limiters;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Http;

namespace Throttle.Tests.Server.Protocols;

public sealed class RetryHintTests
{
    private const string Asked = "{'attributes':{'k':'v'}}";
    private const string Descriptor = "{'domain':'d','descriptors':[{'entries':[{'key':'k','value':'v'}]}]}";

    [Fact]
    public async Task Refusal_ForLackOfAPlace_NamesASecondAndKeepsItsBound()
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.Server.Rules.ReplaceAsync([LimitBy.Concurrency("a", 1, "10m")]);
        var headers = new HeaderDictionary();
        RateLimitFields.Set(headers, await node.Throttle.AcquireAsync([]));
        Assert.Equal("\"a\";r=0;t=1", headers["RateLimit"]);

        var refused = await node.Throttle.AcquireAsync([]);
        RateLimitFields.Set(headers, refused);
        RateLimitFields.SetLegacy(headers, refused, LegacyFields.Seconds, TimeProvider.System);
        await using var limiter = new ThrottleRateLimiter(node.Throttle, new ThrottleRequest([]));
        using var lease = await limiter.AcquireAsync();
        var envoy = await node.SendAsync($"gRPC ShouldRateLimit {Descriptor}");

        Assert.Equal("1 1 \"a\";r=0;t=1", $"{headers["Retry-After"]} {headers["X-RateLimit-Reset"]} {headers["RateLimit"]}");
        Assert.Equal(1, ApiProblem.Refused(refused).RetryAfter);
        Assert.Equal((true, 1d), (lease.TryGetMetadata(MetadataName.RetryAfter, out var wait), wait.TotalSeconds));
        Assert.Equal("600", (await node.SendAsync("POST /v1/acquire {'attributes':{'k':'v'}}"))["retryAfter"]);
        Assert.Equal("1s", (await node.SendAsync("gRPC Acquire {'attributes':{'k':'v'}}"))["retryHint"]);
        Assert.Matches(@"retry-after-ms\D+1000\D", (await node.SendAsync("RESP THROTTLE.ACQUIRE ATTR k v")).Text);
        Assert.Contains("\"durationUntilReset\": \"1s\"", envoy.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"POST /v1/acquire [{Asked}]", null, "\"retryAfter\":600,\"retryHint\":#,")]
    [InlineData($"POST /v1/acquire {Asked}", "id", "\"retryAfter\":600,\"retryHint\":#,")]
    [InlineData($"POST /v1/holds {Asked}", null, "\"retryAfter\":600,\"retryHint\":#,")]
    [InlineData("RESP THROTTLE.ACQUIRE ATTR k v", "id", "retry-after-ms,#000,")]
    [InlineData($"gRPC Acquire {Asked}", "id", "\"retryHint\": \"#s\"")]
    [InlineData($"gRPC ShouldRateLimit {Descriptor}", null, "\"durationUntilReset\": \"#s\"")]
    [InlineData("GET /v1/forward-auth", null, "try again in # s")]
    public async Task Refusal_OnEachProtocol_NamesASecondOrTheWaitOfAnotherRule(string call, string? id, string expected)
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.Server.Rules.ReplaceAsync([LimitBy.Concurrency("a", 1, "10m"), LimitBy.TokenBucket("b", 1, "1/30s")]);

        foreach (var (rule, seconds) in new[] { ("a", "1"), ("b", "30") })
        {
            await node.Throttle.AcquireAsync(new ThrottleRequest([]) { Rule = rule });
            var refused = await node.SendAsync(call, id: id);

            Assert.Contains(expected.Replace("#", seconds, StringComparison.Ordinal), refused.Text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(50)]
    public async Task Answers_AboutABalance_ShowNoNumberForNever(int credits)
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.Server.Rules.ReplaceAsync([LimitBy.Credits("a", 99, credits, "k")]);
        string[] calls =
        [
            $"POST /v1/acquire {Asked}", $"POST /v1/holds {Asked}", $"gRPC Acquire {Asked}", "RESP THROTTLE.ACQUIRE ATTR k v",
            "GET /v1/buckets/a/v", "GET /v1/explain?rule=a&key=v", $"gRPC ShouldRateLimit {Descriptor}", $"POST /json {Descriptor}",
        ];

        foreach (var call in calls)
        {
            var reply = await node.SendAsync(call);
            Assert.True(reply.Status is 200 or 429, $"{call}: {reply}");
            Assert.DoesNotMatch("922337203|315576000|253402300", reply.Text);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Refusal_ByAnEmptyBalance_AsksForACredit(int initial)
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.Server.Rules.ReplaceAsync([LimitBy.Credits("a", 99, initial)]);
        await node.SendAsync("GET /v1/forward-auth");

        var refused = await node.SendAsync("GET /v1/forward-auth");

        Assert.Contains("credits-used-up", refused.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Presumption_WithoutAnEnd_NamesNoDate() =>
        Assert.EndsWith("used until the key is reset.", $"{new Presumption(Ticks.UnixEpoch, Ticks.Never)}", StringComparison.Ordinal);
}
