using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Outgoing;

/// <summary>The pauses after refusals in a row, in the forms of real APIs.</summary>
public sealed class VendorRefusalTests
{
    private const string Secondary = """{"message":"You have exceeded a secondary rate limit."}""";

    private readonly VirtualTimeProvider _clock = new(TestApp.Start);

    [Theory]
    [InlineData(429, "Server: any", "", "1 2 4 8 16 32 60 60")]
    [InlineData(529, "Retry-After: 40", "", "40 40")]
    [InlineData(429, "Retry-After: 40, 40", "", "40 40")]
    [InlineData(429, "X-RateLimit-Remaining: 0, 1999|X-RateLimit-Reset: 40, 1419704", "", "40 40")]
    [InlineData(429, "X-RateLimit-Remaining: 0|X-RateLimit-Reset: 19100", "", "19.1 30 60 60")]
    [InlineData(429, "X-RateLimit-Reset: 60", "", "60 60")]
    [InlineData(429, "X-Rate-Limit-Reset: 61", "", "15 30 60")]
    [InlineData(429, "X-RateLimit-Reset: 1767225660000000", "", "60 60")]
    [InlineData(429, "X-RateLimit-Reset: 15m", "", "900 900")]
    [InlineData(429, "X-RateLimit-Reset: 1767226500|Date: Thu, 01 Jan 2026 00:00:00 GMT", "", "900")]
    [InlineData(429, "RateLimit-Reset: 900", "", "900")]
    [InlineData(429, "Retry-After: 2026-01-01T00:30:00Z|Date: Thu, 01 Jan 2026 00:00:00 GMT", "", "1800")]
    [InlineData(429, "Retry-After: 2026-01-01 01:30:00+01:00|Date: Thu, 01 Jan 2026 00:00:00 GMT", "", "1800")]
    [InlineData(429, "x-ratelimit-remaining-tokens: 312|x-ratelimit-reset-tokens: 59.376s", "", "59.376")]
    [InlineData(429, "x-ratelimit-remaining-tokens: 312|x-ratelimit-reset-tokens: 5h", "", "60")]
    [InlineData(429, "x-ratelimit-remaining-tokens: 9999|x-ratelimit-reset-tokens: 6ms", "", "1 2")]
    [InlineData(503, "x-ratelimit-remaining-tokens: 312|x-ratelimit-reset-tokens: 59s", "", "0")]
    [InlineData(429, "X-RateLimit-Remaining: 9|X-GitHub-Request-Id: 1", "", "60 120 240 480 480")]
    [InlineData(403, "X-RateLimit-Remaining: 9", Secondary, "60 120")]
    [InlineData(403, "X-GitHub-Request-Id: 1", "No access.", "0")]
    public async Task Refusals_InARow_PauseAsMeantAndStartAnewAfterASuccess(int status, string fields, string body, string seconds)
    {
        await using var throttle = new LocalThrottle([LimitBy.SlidingLog("api", 1000, "1d")], new() { TimeProvider = _clock });
        var api = new Api(fields, body.PadRight(body.Length * 500));
        using var client = new HttpClient(new ThrottleHandler(throttle, new() { TimeProvider = _clock }) { InnerHandler = api });
        var row = seconds.Split(' ').Select(pause => (status, pause)).ToArray();

        foreach (var (code, expected) in row.Append((200, "0")).Append(row[0]))
        {
            api.Status = (HttpStatusCode)code;
            using var answer = await client.GetAsync("https://api.test/");
            var pause = (await throttle.PeekAsync(new([]))).RetryAfter;

            Assert.Equal(expected, FormattableString.Invariant($"{pause.TotalSeconds}"));
            Assert.Equal(api.Body, await answer.Content.ReadAsStringAsync());
            Assert.Equal("text/plain", answer.Content.Headers.ContentType?.MediaType);
            _clock.Advance(pause);
        }
    }

    [Fact]
    public void Refusals_OfCallsThatRanTogether_CountOnceAndAreForgotten()
    {
        var holds = new Holds();
        holds.Hold("api", now: 0, until: 10);
        holds.Hold("api", now: 1, until: 11);
        holds.NoteAccepted("api", now: 2);

        Assert.Equal([0, 1, 0], new[] { 10, 11, TimeSpan.TicksPerHour }.Select(now => holds.RefusalsOf("api", now)));
    }

    private sealed class Api(string fields, string body) : HttpMessageHandler
    {
        public HttpStatusCode Status { get; set; }

        public string Body => body;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = new HttpResponseMessage(Status) { Content = new StringContent(body) };
            foreach (var field in fields.Split('|').Select(field => field.Split(": ")))
            {
                answer.Headers.TryAddWithoutValidation(field[0], field[1]);
            }

            return Task.FromResult(answer);
        }
    }
}
