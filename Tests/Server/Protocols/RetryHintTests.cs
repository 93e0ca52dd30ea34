using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Limiters;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Server.Protocols;

public sealed class RetryHintTests
{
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
        var envoy = await node.SendAsync("gRPC ShouldRateLimit {'domain':'d','descriptors':[{'entries':[{'key':'k','value':'v'}]}]}");

        Assert.Equal("1 1 \"a\";r=0;t=1", $"{headers["Retry-After"]} {headers["X-RateLimit-Reset"]} {headers["RateLimit"]}");
        Assert.Equal(1, ApiProblem.Refused(refused).RetryAfter);
        Assert.Equal((true, 1d), (lease.TryGetMetadata(MetadataName.RetryAfter, out var wait), wait.TotalSeconds));
        Assert.Equal("600", (await node.SendAsync("POST /v1/acquire {'attributes':{'k':'v'}}"))["retryAfter"]);
        Assert.Equal("1s", (await node.SendAsync("gRPC Acquire {'attributes':{'k':'v'}}"))["retryHint"]);
        Assert.Matches(@"retry-after-ms\D+1000\D", (await node.SendAsync("RESP THROTTLE.ACQUIRE ATTR k v")).Text);
        Assert.Contains("\"durationUntilReset\": \"1s\"", envoy.Text, StringComparison.Ordinal);
    }
}
