using System.IO.Compression;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Throttle.Tests.AspNetCore.Samples;

public sealed class GatewayTests(GatewayFixture gateway) : IClassFixture<GatewayFixture>
{
    private const string Chat = "chat/completions";
    private const string UsageChunk = """data: {"choices":[],"usage":{"prompt_tokens":40,"completion_tokens":2500}}""" + "\n\n";
    private const string TextChunk = """data: {"choices":[{"delta":{"content":"é"}}],"usage":null}""" + "\n\n";
    private const long RealCost = 40 + (6 * 2500);

    private readonly string _user = $"{Guid.NewGuid()}";

    /// <summary>A bar stands for the end of a line.</summary>
    [Theory]
    [InlineData(Chat, """{"usage":{"completion_tokens":2500,"total_tokens":2540,"prompt_tokens":40},"choices":[{"usage":{"prompt_tokens":1}}]}""")]
    [InlineData(Chat, """: ping||data:{"choices":[],|data: "usage":{"prompt_tokens":40,"completion_tokens":2500}}||data: [DONE]||""")]
    [InlineData("responses", """{"usage":{"input_tokens":40,"input_tokens_details":{"cached_tokens":30},"output_tokens":2500}}""")]
    [InlineData("responses", """data: {"response":{"usage":null}}||event: response.incomplete|data: {"response":{"usage":{"input_tokens":40,"output_tokens":2500}}}||""")]
    [InlineData("messages", """{"usage":{"input_tokens":5,"cache_creation_input_tokens":15,"cache_read_input_tokens":20,"output_tokens":2500}}""")]
    [InlineData("messages", """data: {"message":{"usage":{"input_tokens":10,"cache_read_input_tokens":30,"output_tokens":1}}}||data: {"usage":{"output_tokens":9}}||data: {"usage":{"input_tokens":null,"output_tokens":2500}}||""")]
    public async Task Answer_OfEachApiAndCompression_IsPassedOnAndChargedExactly(string api, string text)
    {
        var calls = 0;
        foreach (var (encoding, lineEnd) in new[] { (null, "\n"), ("gzip", "\r\n"), ("br", "\r"), ("zstd", "\n") })
        {
            gateway.Answer = async context =>
            {
                var (headers, body) = (context.Request.Headers, context.Response.Body);
                Assert.Equal(($"/base/v1/{api}", "key", false), (context.Request.Path.Value, $"{headers["X-Api-Key"]}", $"{headers.AcceptEncoding}".Contains("compress", StringComparison.Ordinal)));
                context.Response.ContentType = text[0] == '{' ? "application/json" : "text/event-stream; charset=utf-8";
                context.Response.Headers.ContentEncoding = encoding;
                await using var packed = encoding switch
                {
                    "gzip" => new GZipStream(body, CompressionMode.Compress),
                    "br" => new BrotliStream(body, CompressionMode.Compress),
                    "zstd" => new ZstandardStream(body, CompressionMode.Compress),
                    _ => body,
                };
                await packed.WriteAsync(Encoding.UTF8.GetBytes(text.Replace("|", lineEnd, StringComparison.Ordinal)));
            };

            using var answer = await gateway.PostAsync(_user, api, """{"max_tokens":4096}""");

            Assert.Equal(text.Replace('|', '\n'), await answer.Content.ReadAsStringAsync());
            Assert.Equal(++calls * RealCost, await gateway.ChargedAsync(_user));
        }
    }

    [Theory]
    [InlineData("null", TextChunk)]
    [InlineData("""{"include_usage":false}""", TextChunk)]
    [InlineData("""{"include_usage":true}""", TextChunk + UsageChunk)]
    public async Task ChatStream_WhateverTheClientAsks_ReportsItsUsageToTheGateway(string options, string expected)
    {
        gateway.Answer = async context =>
        {
            using var body = new StreamReader(context.Request.Body);
            context.Response.ContentType = "text/event-stream";
            await context.Response.WriteAsync((await body.ReadToEndAsync()).Contains("\"include_usage\":true", StringComparison.Ordinal) ? TextChunk + UsageChunk : TextChunk);
        };

        using var answer = await gateway.PostAsync(_user, Chat, $$"""{"stream":true,"stream_options":{{options}}}""");

        Assert.Equal((expected, RealCost), (await answer.Content.ReadAsStringAsync(), await gateway.ChargedAsync(_user)));
    }

    [Theory]
    [InlineData("""{"max_tokens":null}""", 200, 4 + 6000)]
    [InlineData("""{"max_tokens":1,"max_completion_tokens":3000}""", 200, 11 + 18_000)]
    [InlineData("""{"max_output_tokens":10,"n":3}""", 200, 7 + 180)]
    [InlineData("{}", 529, 0)]
    public async Task Answer_WithoutUsage_CostsTheEstimateUnlessItIsAnError(string body, int status, long cost)
    {
        gateway.Answer = context =>
        {
            context.Response.StatusCode = status;
            return context.Response.WriteAsync("{\"usage\":");
        };

        using var answer = await gateway.PostAsync(_user, Chat, body);

        Assert.Equal((status, cost), ((int)answer.StatusCode, await gateway.ChargedAsync(_user)));
    }

    /// <summary>The request has 4 tokens by its size.</summary>
    [Theory]
    [InlineData(230_000, """
        {"usage":{"input_tokens":23000,"output_tokens":1000,"iterations":[
        {"type":"compaction","input_tokens":180000,"output_tokens":3500},{"type":"message","input_tokens":23000,"output_tokens":1000}]}}
        """)]
    [InlineData(
        17 + (6 * 3),
        """{"message":{"usage":{"input_tokens":10}}}""",
        """{"usage":{"iterations":[{"type":"advisor_message","input_tokens":7}]}}""",
        """{"usage":{"iterations":[{"type":"advisor_message","input_tokens":2,"cache_read_input_tokens":5,"output_tokens":1}]}}""",
        """{"usage":{"output_tokens":2,"iterations":null}}""")]
    [InlineData(849, """
        {"usage":{"prompt_tokens":279,"completion_tokens":6,"total_tokens":374,"completion_tokens_details":{"reasoning_tokens":89}}}
        """)]
    [InlineData(849, """
        {"usage":{"prompt_tokens":279,"completion_tokens":95,"total_tokens":374,"completion_tokens_details":{"reasoning_tokens":89}}}
        """)]
    [InlineData(849, """{"usage":{"prompt_tokens":279,"completion_tokens":6,"completion_tokens_details":{"reasoning_tokens":89}}}""")]
    [InlineData(849, """{"response":{"usage":{"input_tokens":279,"output_tokens":95,"output_tokens_details":{"reasoning_tokens":89}}}}""")]
    [InlineData(849, """{"response":{"usage":{"input_tokens":279,"output_tokens":6,"total_tokens":374}}}""")]
    [InlineData(100, """{"message":{"usage":{"input_tokens":100,"output_tokens":1}}}""", """{"type":"error"}""")]
    [InlineData(4 + 60, """{"response":"text","usage":{"input_tokens":-1,"output_tokens":10.0,"output_tokens_details":0}}""")]
    [InlineData(0, """{"type":"error","message":"Busy"}""")]
    [InlineData(4 + 12, """{"choices":[{"delta":{"tool_calls":[{"id":"call_1","function":{"arguments":"\"a\":\"\u00e9\""}}]}}]}""")]
    [InlineData(4 + 12, """{"choices":[{"delta":{"audio":{"transcript":"12345678","data":"AAAAAAAAAAAA"}}}]}""")]
    [InlineData(4 + 12, """{"delta":{"thinking":"a"}}""", """{"delta":{"signature":"12345678"}}""", """{"delta":{"text":"\ud83d"}}""")]
    [InlineData(4 + 6, """{"delta":"word"}""", """{"type":"response.output_text.done","text":"word"}""")]
    [InlineData(4 + 60, """{"delta":"word","usage":{"output_tokens":9}}""", """{"delta":"word"}""")]
    [InlineData(4 + 6, """{"choices":[{"delta":{"content":"word"}}],"usage":{"completion_tokens":0}}""")]
    public async Task Stream_OfTheseEvents_CountsEachTokenOnce(long cost, params string[] events)
    {
        var text = string.Concat(events.Select(data => $"data: {data.ReplaceLineEndings("")}\n\n"));
        gateway.Answer = Results.Text(text, "text/event-stream").ExecuteAsync;

        using var answer = await gateway.PostAsync(_user, "messages", """{"max_tokens":900}""");

        Assert.Equal(cost, await gateway.ChargedAsync(_user));
    }

    [Theory]
    [InlineData(0, 9)]
    [InlineData(5_000_000, 9 + 2000)]
    public async Task Client_ThatLeavesBeforeTheFirstByte_EndsTheCallAndPaysTheInput(int imageBytes, long cost)
    {
        using var leaving = new CancellationTokenSource();
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Answer = async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            context.RequestAborted.Register(ended.SetResult);
            await leaving.CancelAsync();
            await ended.Task;
        };
        var body = $$"""{"image_url":"data:image/png;base64,{{new string('+', imageBytes)}}"}""";

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gateway.PostAsync(_user, Chat, body, leaving.Token));

        await ended.Task.WaitAsync(Patience.OfTest);
        await Eventually.IsTrueAsync(async () => await gateway.ChargedAsync(_user) == cost, "only the input is charged");
    }

    [Theory]
    [InlineData("""{"choices":[{"delta":{},"finish_reason":"stop"}]}""")]
    [InlineData("""{"type":"response.output_text.done"}""")]
    [InlineData("""{"type":"content_block_stop"}""")]
    public async Task Client_ThatLeavesJustBeforeTheUsage_PaysTheRealCost(string last)
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Answer = async context =>
        {
            context.Response.ContentType = "text/event-stream";
            await context.Response.WriteAsync($"data: {last}\n\n");
            await left.Task;
            await context.Response.WriteAsync(UsageChunk);
        };

        using (var client = new HttpClient(new SocketsHttpHandler { ResponseDrainTimeout = TimeSpan.Zero }))
        {
            var url = new Uri(gateway.Client.BaseAddress!, "/v1/messages");
            using var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = new StringContent("{}") };
            request.Headers.Add("X-User", _user);
            using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            await (await answer.Content.ReadAsStreamAsync()).ReadExactlyAsync(new byte[1]);
        }

        var held = await gateway.ChargedAsync(_user);
        left.SetResult();

        Assert.Equal(6000, held);
        await Eventually.IsTrueAsync(async () => await gateway.ChargedAsync(_user) == RealCost, "the real cost is charged");
    }

    [Theory]
    [InlineData(10, HttpStatusCode.OK)]
    [InlineData(100_000, HttpStatusCode.TooManyRequests)]
    public async Task Refusal_WhileAnotherCallHoldsTheTokens_NamesAShortWait(int used, HttpStatusCode afterwards)
    {
        const string Large = """{"max_tokens":100000}""";
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var mayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Answer = async context =>
        {
            started.TrySetResult();
            await mayEnd.Task;
            await context.Response.WriteAsJsonAsync(new { usage = new { output_tokens = used } });
        };
        var running = gateway.PostAsync(_user, "messages", Large);
        await started.Task.WaitAsync(Patience.OfTest);

        using var refused = await gateway.PostAsync(_user, "messages", Large);
        mayEnd.SetResult();
        using var first = await running;
        using var retried = await gateway.PostAsync(_user, "messages", Large);

        Assert.Equal((HttpStatusCode.TooManyRequests, TimeSpan.FromSeconds(1)), (refused.StatusCode, refused.Headers.RetryAfter?.Delta));
        Assert.Equal(afterwards, retried.StatusCode);
        Assert.Equal(!retried.IsSuccessStatusCode, retried.Headers.RetryAfter?.Delta > TimeSpan.FromHours(1));
    }

    [Fact]
    public async Task Request_WithALargeImage_FitsAndCostsItsUsage()
    {
        gateway.Answer = context => context.Response.WriteAsJsonAsync(new { usage = new { prompt_tokens = 900, completion_tokens = 10 } });

        using var answer = await gateway.PostAsync(_user, Chat, $$"""{"image":"{{new string('A', 5_000_000)}}"}""");

        await answer.Content.ReadAsStringAsync();
        Assert.Equal((HttpStatusCode.OK, 960), (answer.StatusCode, await gateway.ChargedAsync(_user)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("""{"max_tokens":"5"}""")]
    [InlineData("""{"max_tokens":-1}""")]
    [InlineData("""{"n":0}""")]
    [InlineData("""{"max_tokens":1.5}""")]
    [InlineData("""{"max_tokens":100000001}""")]
    [InlineData("""{"max_tokens":1,"max_tokens":9000}""")]
    [InlineData("""{"stream":"true"}""")]
    [InlineData("""{"stream":true,"stream_options":1}""")]
    [InlineData("""{"background":true}""")]
    [InlineData("""{"model":"\ud800"}""")]
    [InlineData("{}", "")]
    public async Task Request_ThatIsBad_Gets400AndCostsNothing(string body, string? user = null)
    {
        using var answer = await gateway.PostAsync(user ?? _user, Chat, body);

        Assert.Equal((HttpStatusCode.BadRequest, 0), (answer.StatusCode, await gateway.ChargedAsync(_user)));
    }
}
