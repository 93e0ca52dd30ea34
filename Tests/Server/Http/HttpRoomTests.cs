using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Local;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Tests.Server.Http;

/// <summary>More connections, requests and bodies at once than the server allows.</summary>
public sealed class HttpRoomTests
{
    private const string Ask = """{"attributes":{"user":"1","path":"/api/x"}}""";
    private const string AskAndWait = """{"attributes":{"user":"1","path":"/api/x"},"wait":60}""";

    private const string Jobs = """
        version: 1
        rules:
          - id: jobs
            match: { path: /api/** }
            key: [user]
            limit: { algorithm: concurrency, limit: 1, lease: 2s }
        """;

    [Fact]
    public async Task Connections_OneTooMany_Gets503AndIsClosed()
    {
        await using var node = await TestNode.StartAsync(configure: server => server.Options.MaxConnections = 1);
        using (var first = await ConnectAsync(node))
        {
            await SendAsync(first, Post(Ask));
            Assert.StartsWith("HTTP/1.1 200 ", await ReadAsync(first), StringComparison.Ordinal);

            using var second = await ConnectAsync(node);
            await SendAsync(second, Post(Ask));
            var refused = await ReadAsync(second);

            Assert.StartsWith("HTTP/1.1 503 ", refused, StringComparison.Ordinal);
            Assert.Contains("\r\nRetry-After: 1\r\n", refused, StringComparison.Ordinal);
            Assert.Equal("", await ReadAsync(second));
        }

        await Eventually.IsTrueAsync(
            async () =>
            {
                using var next = await ConnectAsync(node);
                await SendAsync(next, Post(Ask));
                return (await ReadAsync(next)).StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal);
            },
            "the place of a connection that ended is free");
    }

    [Fact]
    public async Task Requests_OneTooMany_Gets503UntilAnotherEnds()
    {
        await using var node = await TestNode.StartAsync(Jobs, server => server.Options.MaxRequests = 1);
        Assert.Equal(200, (await node.AskAsync(Ask)).Status);
        var waiting = node.AskAsync(AskAndWait);

        await Eventually.IsTrueAsync(() => ((LocalThrottle)node.Node.Throttle).WaiterCount == 1, "the request waits on the server");
        using (var refused = await node.PostAsync("/v1/acquire", Ask))
        {
            Assert.Equal(TimeSpan.FromSeconds(1), refused.Headers.RetryAfter!.Delta);
            ApprovedMessages.Expect("too many requests", (await TestNode.ProblemAsync(refused, 503)).GetProperty("detail").GetString()!);
        }

        using (var health = await node.Client.GetAsync(new Uri("/health/ready", UriKind.Relative)))
        {
            Assert.Equal(HttpStatusCode.OK, health.StatusCode);
        }

        Assert.Contains("throttle_http_refused_total{limit=\"requests\"}", await node.Client.GetStringAsync(new Uri("/metrics", UriKind.Relative)), StringComparison.Ordinal);
        node.Node.VirtualClock!.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(200, (await waiting).Status);
        await Eventually.IsTrueAsync(async () => (await node.AskAsync(Ask)).Status != 503, "the server has room again");
    }

    [Fact]
    public async Task Requests_MoreThanTheProcessorsCanDo_OnlyAFewAreAnsweredAtATime()
    {
        var isBehind = true;
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var app = new ApplicationBuilder(services);
        new HttpRoom(new ServerOptions(), () => isBehind).AddTo(app);
        var answer = new TaskCompletionSource();
        app.Run(_ => answer.Task);
        var server = app.Build();

        Task[] few = [.. Enumerable.Range(0, 32).Select(_ => server(new DefaultHttpContext()))];
        Assert.Equal(503, await StatusAsync());
        isBehind = false;
        var next = StatusAsync();
        Assert.False(next.IsCompleted);
        answer.SetResult();
        await Task.WhenAll(few);
        isBehind = true;

        Assert.Equal(200, await next);
        Assert.Equal(200, await StatusAsync());

        async Task<int> StatusAsync()
        {
            var context = new DefaultHttpContext();
            await server(context);
            return context.Response.StatusCode;
        }
    }

    [Fact]
    public async Task Bodies_TooLargeTogether_OnlyRequestsWithoutABodyAreAnswered()
    {
        const int Most = 16 * 1024 * 1024;
        await using var node = await TestNode.StartAsync(configure: server => server.Options.MaxBodyMemory = Most);
        using var large = await ConnectAsync(node);
        await SendAsync(large, $"PUT /v1/rules HTTP/1.1\r\nHost: {node.Address.Authority}\r\nContent-Length: {Most}\r\nExpect: 100-continue\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 100 ", await ReadAsync(large), StringComparison.Ordinal);

        // Kestrel gives up a body that has averaged less than 240 bytes a second. This part of it lasts for minutes.
        await SendAsync(large, new string(' ', 60_000));

        Assert.Equal(503, (await node.AskAsync(Ask)).Status);

        using var rules = await node.Client.GetAsync(new Uri("/v1/rules", UriKind.Relative));
        Assert.Equal(HttpStatusCode.OK, rules.StatusCode);
    }

    [Theory]
    [InlineData(100, 200)]
    [InlineData(900_000, 503)]
    public async Task Bodies_InChunks_CountAsLargeAsTheyAre(int bytes, int status)
    {
        await using var node = await TestNode.StartAsync(configure: server => server.Options.MaxBodyMemory = 16 * 1024 * 1024);
        using var large = await ConnectAsync(node);
        await SendAsync(large, "PUT /v1/rules HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 16000000\r\nExpect: 100-continue\r\n\r\n");
        await ReadAsync(large);
        await SendAsync(large, new string(' ', 60_000));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/acquire") { Content = new StringContent(Ask.PadRight(bytes)) };
        request.Headers.TransferEncodingChunked = true;

        using var answer = await node.Client.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
        await Eventually.IsTrueAsync(async () => (await node.AskAsync(Ask)).Status == 200, "the room is free again");
    }

    private static string Post(string body) =>
        $"POST /v1/acquire HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    private static async Task<Socket> ConnectAsync(TestNode node)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, node.Address.Port);
        return socket;
    }

    private static async Task SendAsync(Socket socket, string text) => await socket.SendAsync(Encoding.ASCII.GetBytes(text));

    private static async Task<string> ReadAsync(Socket socket)
    {
        var buffer = new byte[4096];
        return Encoding.ASCII.GetString(buffer, 0, await socket.ReceiveAsync(buffer));
    }
}
