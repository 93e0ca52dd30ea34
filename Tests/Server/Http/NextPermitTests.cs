using System.Globalization;
using Microsoft.AspNetCore.Http;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.Http;

/// <summary>A client that waits for <c>t</c> of the field <c>RateLimit</c> is neither early nor late.</summary>
public sealed class NextPermitTests
{
    [Theory]
    [InlineData("token-bucket, capacity: 1000, refill: 1000/d", 0, 500)]
    [InlineData("token-bucket, bandwidths: [{ capacity: 1000, refill: 1000/d }, { capacity: 2000, refill: 2000/30d }]", 0, 500)]
    [InlineData("gcra, burst: 1000, rate: 777/d", 0, 500)]
    [InlineData("leaky-bucket, capacity: 1000, leak: 1000/d", 0, 500)]
    [InlineData("fixed-window, limit: 1000, window: 1d", 0, 500)]
    [InlineData("sliding-window, limit: 1000, window: 1d", 0, 500)]
    [InlineData("sliding-log, limit: 1000, window: 1d", 0, 500)]
    [InlineData("fair-share, burst: 1000, rate: 1000/d, by: user", 0)]
    public async Task Field_OfAnAllowedRequest_NamesTheSecondOfTheNextPermit(string limit, params int[] rests)
    {
        foreach (var rest in rests)
        {
            var clock = new VirtualTimeProvider(TestNode.Start);
            var rules = new LocalRules([RuleFileReader.ReadRule($"limit: {{ algorithm: {limit} }}", "r")]);
            await using var throttle = new LocalThrottle(rules, new LocalThrottleOptions { TimeProvider = clock });
            var request = new Throttle.Core.ThrottleRequest([("user", "a")], 100);
            await throttle.ReserveAsync(request);
            clock.Advance(TimeSpan.FromSeconds(30));
            var headers = new HeaderDictionary();

            Throttle.AspNetCore.Answers.RateLimitFields.Set(headers, await throttle.ReserveAsync(request with { Cost = 900 - rest }));

            var parts = headers["RateLimit"].ToString().Split(";t=");
            Assert.Equal($"\"r\";r={rest}", parts[0]);
            clock.Advance(TimeSpan.FromSeconds(int.Parse(parts[1], CultureInfo.InvariantCulture) - 1));
            Assert.False((await throttle.PeekAsync(request with { Cost = rest + 1 })).IsAllowed);
            clock.Advance(TimeSpan.FromSeconds(1));
            Assert.True((await throttle.PeekAsync(request with { Cost = rest + 1 })).IsAllowed);
        }
    }
}
