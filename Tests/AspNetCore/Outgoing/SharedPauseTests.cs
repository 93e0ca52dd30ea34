using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Outgoing;

/// <summary>Which answers of an API pause the buckets of a call, and what that costs.</summary>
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
    [InlineData("bucket of a second", 9, 10)]
    [InlineData("bucket of a minute", 599, 600)]
    [InlineData("window of a minute", 599, 599)]
    [InlineData("log of a minute", 599, 599)]
    [InlineData("sliding window of a minute", 599, 599)]
    public async Task Refusal_UnderALimit_PausesItAndCostsOnlyTheCall(string limit, long during, long after)
    {
        await using var throttle = Throttle(LimitBy.Unlimited("api", "host") with { Limit = Limits[limit] });

        await RefuseAsync(throttle, new([("host", "api.test")]));

        Assert.Equal(during, await LeftAsync(throttle, "any"));
        Assert.Equal(Second, (await throttle.AcquireAsync([("host", "api.test")])).RetryAfter);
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

    [Theory]
    [InlineData(200, "X-RateLimit-Remaining: 0|X-RateLimit-Reset: 7", false, 0)]
    [InlineData(200, "X-RateLimit-Remaining: 0|X-RateLimit-Reset: 7", true, 7)]
    [InlineData(200, "RateLimit: \"x\";r=0;t=7", true, 7)]
    [InlineData(200, "X-RateLimit-Remaining: 1|X-RateLimit-Reset: 7", true, 0)]
    [InlineData(200, "X-RateLimit-Reset: 7", true, 0)]
    [InlineData(202, "Retry-After: 7", true, 0)]
    [InlineData(403, "X-RateLimit-Remaining: 0|X-RateLimit-Reset: 7", false, 7)]
    [InlineData(403, "X-RateLimit-Remaining: 4000|X-RateLimit-Reset: 900|Retry-After: 7", false, 7)]
    [InlineData(403, "X-RateLimit-Remaining: 4000|X-RateLimit-Reset: 900", true, 0)]
    [InlineData(403, "X-RateLimit-Reset: 900", true, 0)]
    [InlineData(429, "Server: any", false, 1)]
    [InlineData(429, "Retry-After: 86400", false, 3600)]
    [InlineData(503, "Server: any", false, 0)]
    public async Task Answer_WithFields_PausesTheBucketForAsLongAsTheySay(int status, string fields, bool pausesWhenSpent, int seconds)
    {
        await using var throttle = Throttle(LimitBy.TokenBucket("api", 10, "10/s", "host"));
        var options = new ThrottleHandlerOptions { TimeProvider = _clock, PausesWhenSpent = pausesWhenSpent };
        using var client = new HttpClient(new ThrottleHandler(throttle, options) { InnerHandler = new FixedAnswer(status, fields) });

        using var answer = await client.GetAsync("https://api.test/1");

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal(seconds, (await throttle.PeekAsync(new([("host", "api.test")]))).RetryAfter.TotalSeconds);
    }

    [Fact]
    public async Task Refusal_OfOneNamedClient_HoldsBackAnotherEvenWithoutARule()
    {
        await using var throttle = Throttle(LimitBy.TokenBucket("other", 10, "10/s", "user"));
        var api = new LimitedApi(_clock);
        api.Answers.Enqueue((HttpStatusCode.TooManyRequests, new(TimeSpan.FromMinutes(1))));
        var services = new ServiceCollection().AddSingleton<IThrottle>(throttle);
        foreach (var name in new[] { "one", "two" })
        {
            services.AddHttpClient(name).AddThrottle(options => options.TimeProvider = _clock).ConfigurePrimaryHttpMessageHandler(() => api);
        }

        await using var provider = services.BuildServiceProvider();
        var clients = provider.GetRequiredService<IHttpClientFactory>();
        await clients.CreateClient("one").GetAsync("https://api.test/1");
        using var held = await clients.CreateClient("two").GetAsync("https://api.test/2");

        Assert.Equal((HttpStatusCode.TooManyRequests, TimeSpan.FromMinutes(1)), (held.StatusCode, held.Headers.RetryAfter?.Delta));
        Assert.Single(api.Calls);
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

    private sealed class FixedAnswer(int status, string fields) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = new HttpResponseMessage((HttpStatusCode)status);
            foreach (var field in fields.Split('|').Select(field => field.Split(": ", 2)))
            {
                answer.Headers.TryAddWithoutValidation(field[0], field[1]);
            }

            return Task.FromResult(answer);
        }
    }
}
