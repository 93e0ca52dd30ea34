using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Outgoing;

/// <summary>The cost of one refusal with <c>Retry-After: 1</c>.</summary>
public sealed class SharedPauseTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly FixedWindowSpec Monthly = new(100_000, WindowTicks: 0, Calendar: CalendarUnit.Month);
    private static readonly Dictionary<string, LimiterSpec> Limits = new()
    {
        ["credits"] = new CreditsSpec(10_000, 5000),
        ["month"] = Monthly,
        ["log of a day"] = LimitBy.SlidingLog("any", 1000, "1d").Limit,
        ["bucket of an hour"] = LimitBy.TokenBucket("any", 7200, "7200/h").Limit,
        ["lockout"] = LimitBy.FixedWindow("any", 10, "1s").Limit with { Lockout = TimeSpan.FromSeconds(30) },
        ["bucket of a second"] = LimitBy.TokenBucket("any", 10, "10/s").Limit,
        ["bucket of a minute"] = LimitBy.TokenBucket("any", 600, "10/s").Limit,
        ["window of a minute"] = LimitBy.FixedWindow("any", 600, "1m").Limit,
        ["log of a minute"] = LimitBy.SlidingLog("any", 600, "1m").Limit,
        ["sliding window of a minute"] = LimitBy.SlidingWindow("any", 600, "1m").Limit,
    };

    private readonly VirtualTimeProvider _clock = new(TestApp.Start);

    [Theory]
    [InlineData("credits", 4999, 4999)]
    [InlineData("month", 99_999, 99_999)]
    [InlineData("log of a day", 999, 999)]
    [InlineData("bucket of an hour", 7199, 7200)]
    [InlineData("lockout", 9, 10)]
    [InlineData("bucket of a second", 0, 10)]
    [InlineData("bucket of a minute", 589, 600)]
    [InlineData("window of a minute", 589, 599)]
    [InlineData("log of a minute", 589, 599)]
    [InlineData("sliding window of a minute", 589, 599)]
    public async Task Refusal_UnderALimit_CostsAtMostTheRefillAndNothingAfterThePause(string limit, long during, long after)
    {
        await using var throttle = Throttle(LimitBy.Unlimited("api", "host") with { Limit = Limits[limit] });

        await RefuseAsync(throttle, new([("host", "api.test")]));

        Assert.Equal(during, await LeftAsync(throttle, "any"));
        _clock.Advance(Second);
        Assert.Equal(after, await LeftAsync(throttle, "any"));
    }

    [Fact]
    public async Task Refusal_WhileAQuotaRests_CostsItOnlyTheCall()
    {
        await using var throttle = Throttle(
            LimitBy.Unlimited("api", "host") with { Limit = Monthly, Plans = new("plan", [new("trial", Limits["window of a minute"])]) });
        await throttle.AcquireAsync(new([("host", "api.test")]));

        await RefuseAsync(throttle, new([("host", "api.test"), ("plan", "trial")]));

        _clock.Advance(Second);
        Assert.Equal(99_998, await LeftAsync(throttle, "any"));
    }

    private static async Task<long> LeftAsync(LocalThrottle throttle, string plan) =>
        (await throttle.PeekAsync(new([("host", "api.test"), ("plan", plan)], 0))).Remaining;

    private LocalThrottle Throttle(Rule rule) => new([rule], new LocalThrottleOptions { TimeProvider = _clock });

    private async Task RefuseAsync(LocalThrottle throttle, ThrottleRequest asked)
    {
        var api = new LimitedApi(_clock);
        api.Answers.Enqueue((HttpStatusCode.ServiceUnavailable, new(Second)));
        using var client = new HttpClient(new ThrottleHandler(throttle, new() { TimeProvider = _clock, Ask = _ => asked }) { InnerHandler = api });
        using var answer = await client.GetAsync("https://api.test/1");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
    }
}
