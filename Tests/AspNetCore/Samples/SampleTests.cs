using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.SignalR.Client;

namespace Throttle.Tests.AspNetCore.Samples;

/// <summary>The samples do what their first lines say. They go by the machine's clock, as for a newcomer, so each test holds at any speed.</summary>
public sealed partial class SampleTests
{
    [Fact]
    public async Task Middleware_LimitsClientsAndSignUpsAndNotTheHealthCheck()
    {
        await using var sample = await SampleProcess.StartAsync("Middleware");

        using var first = await sample.Client.GetAsync("/");
        Assert.Equal("\"per-client\";r=9;t=1", first.Headers.GetValues("RateLimit").Single());
        Assert.Equal("Ten at once, and five a second.\n", await first.Content.ReadAsStringAsync());

        // Three sign-ups at once, and one more for every 20 seconds that the machine takes.
        var begin = TimeProvider.System.GetTimestamp();
        var passed = 0;
        HttpStatusCode last;
        while ((last = await SignUpAsync(sample.Client)) == HttpStatusCode.OK)
        {
            passed++;
        }

        Assert.Equal(HttpStatusCode.TooManyRequests, last);
        Assert.InRange(passed, 3, 3 + (TimeProvider.System.GetElapsedTime(begin) / TimeSpan.FromSeconds(20)));
        using var health = await sample.Client.GetAsync("/health");
        Assert.Equal((HttpStatusCode.OK, false), (health.StatusCode, health.Headers.Contains("RateLimit")));
    }

    [Fact]
    public async Task Portal_WithAllSnippetsTogether_KeepsEachLimitToItself()
    {
        await using var sample = await SampleProcess.StartAsync("Portal");
        await using var chat = new HubConnectionBuilder().WithUrl(new Uri(sample.Client.BaseAddress!, "/chat")).Build();
        await chat.StartAsync();
        for (var i = 0; i < 10; i++)
        {
            await chat.InvokeAsync("SendAsync", "Hello");
        }

        Assert.Equal("200 200 200 200", await StatusesAsync("/api/orders", "pro-key", 4));

        // A new day may begin meanwhile, and bring three more.
        Assert.Contains("200 429", await StatusesAsync("/api/orders", "free-key", 8), StringComparison.Ordinal);
        Assert.Equal("401 401 401 401 401 429", await StatusesAsync("/account", "guess", 6));
        Assert.Equal(("429", "200"), (await StatusesAsync("/account", "pro-key", 1), await StatusesAsync("/", "free-key", 1)));

        async Task<string> StatusesAsync(string path, string key, int times)
        {
            var statuses = new int[times];
            for (var i = 0; i < times; i++)
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { "X-Key", key } } };
                using var answer = await sample.Client.SendAsync(request);
                statuses[i] = (int)answer.StatusCode;
            }

            return string.Join(' ', statuses);
        }
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task RateLimiter_LetsOneReportRunOneWaitAndRefusesTheThird()
    {
        await using var sample = await SampleProcess.StartAsync("RateLimiter");
        Assert.Equal("Ten at once, and five a second.\n", await sample.Client.GetStringAsync("/"));

        // A report takes two seconds. If the third request comes later than that, all three pass, and three more are sent.
        HttpResponseMessage[] answers = [];
        await Eventually.IsTrueAsync(
            async () =>
            {
                answers = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => sample.Client.GetAsync("/report")));
                return answers.Any(answer => !answer.IsSuccessStatusCode);
            },
            "one of three reports is refused");

        Assert.Equal(
            [HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.TooManyRequests], answers.Select(a => a.StatusCode).Order());
        Assert.Equal("application/problem+json", answers.Single(a => !a.IsSuccessStatusCode).Content.Headers.ContentType!.ToString());
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task OutgoingCalls_AfterARefusal_AreHeldBack()
    {
        await using var sample = await SampleProcess.StartAsync("OutgoingCalls");

        // Two calls pass at once, and one more every three seconds. On a slow machine the refusal is in a later report.
        var calls = new List<string>();
        await Eventually.IsTrueAsync(
            async () =>
            {
                calls.AddRange(Call().Matches(await sample.Client.GetStringAsync("/report")).Select(m => m.Groups["status"].Value));
                return calls.SkipLast(1).Contains("429", StringComparer.Ordinal);
            },
            "a call is refused, and another one follows");

        Assert.Equal("200", calls[calls.IndexOf("429") + 1]);
    }

    /// <summary>Each estimate is 600,000 tokens of a million, and each answer uses fewer than 100. So ten calls pass only if they are settled.</summary>
    [Theory]
    [InlineData("false", "application/json")]
    [InlineData("true", "text/event-stream")]
    [Trait("Category", "Exhaustive")]
    public async Task LlmGateway_TenCallsThatMightHaveCostTooMuch_AreChargedWhatTheyUsed(string isStreamed, string type)
    {
        await using var sample = await SampleProcess.StartAsync("LlmGateway");

        for (var call = 0; call < 10; call++)
        {
            using var answer = await CompleteAsync(sample.Client, 100_000, isStreamed);
            Assert.Equal((HttpStatusCode.OK, type), (answer.StatusCode, answer.Content.Headers.ContentType!.MediaType));
            Assert.Contains("10 \"", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            Assert.Contains("\"tokens\";r=", answer.Headers.GetValues("RateLimit").Single(), StringComparison.Ordinal);
        }

        using var large = await CompleteAsync(sample.Client, 1_000_000, isStreamed);
        Assert.Equal((HttpStatusCode.TooManyRequests, null), (large.StatusCode, large.Headers.RetryAfter));
    }

    private static async Task<HttpResponseMessage> CompleteAsync(HttpClient client, int maxTokens, string isStreamed)
    {
        using var body = new StringContent($$"""{"max_tokens":{{maxTokens}},"stream":{{isStreamed}},"messages":[{"role":"user","content":"Count to ten"}]}""");
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/chat/completions") { Content = body, Headers = { { "X-User", "42" } } };
        return await client.SendAsync(request);
    }

    private static async Task<HttpStatusCode> SignUpAsync(HttpClient client)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/sign-up") { Headers = { { "X-Forwarded-For", "203.0.113.1" } } };
        using var answer = await client.SendAsync(request);
        return answer.StatusCode;
    }

    [GeneratedRegex(@"call \d: (?<status>\d+) after \d+ ms", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Call();
}
