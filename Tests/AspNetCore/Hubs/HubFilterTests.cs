using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Hubs;

/// <summary>Invocations over a WebSocket, in the JSON protocol of SignalR.</summary>
public sealed class HubFilterTests
{
    private const string Done = "\"result\":\"done\"";

    [Fact]
    public async Task Invocation_OfANamedRule_IsRefusedForItsConnectionUntilTheRefill()
    {
        await using var app = await StartAsync();
        using var first = await ConnectAsync(app, "/chat");
        using var second = await ConnectAsync(app, "/chat");

        await ExpectAsync(first, "Send", Done);
        await ExpectAsync(first, "Send", "try again in 60 s");
        await ExpectAsync(second, "Send", Done);
        app.Clock.Advance(TimeSpan.FromMinutes(1));
        await ExpectAsync(first, "Send", Done);
    }

    [Fact]
    public async Task Invocation_WithoutAnAttribute_AsksTheMatchingRulesInAnySpelling()
    {
        await using var app = await StartAsync();
        using var socket = await ConnectAsync(app, "/chat");

        await ExpectAsync(socket, "find", Done);
        await ExpectAsync(socket, "FIND", "try again in 3600 s");
    }

    [Fact]
    public async Task Invocation_OfALimitedHub_FollowsTheNearestAttribute()
    {
        await using var app = await StartAsync();
        using var socket = await ConnectAsync(app, "/limited");

        await ExpectAsync(socket, "find", Done);
        await ExpectAsync(socket, "find", "try again in 60 s");
        await ExpectAsync(socket, "Free", Done);

        // The second call needs the lease that the first one held when it threw.
        await ExpectAsync(socket, "Fail", "broken");
        await ExpectAsync(socket, "Fail", "broken");
    }

    [Fact]
    public async Task Invocation_WithoutAFreePlace_IsToldToWaitASecond()
    {
        await using var app = await StartAsync();
        using var socket = await ConnectAsync(app, "/chat");
        await app.Throttle.AcquireAsync([]);

        await ExpectAsync(socket, "find", "try again in 1 s");
    }

    [Fact]
    public async Task UnknownRules_OfHubMethodsAndCountedStatuses_StopTheStart()
    {
        var thrown = await Assert.ThrowsAsync<InvalidOperationException>(() => TestApp.StartAsync(
            [LimitBy.Unlimited("jobs")],
            services => services.AddThrottleMiddleware(options => options.CountedStatuses["job"] = [401]).AddSignalR().AddThrottle(),
            app => app.MapHub<ChatHub>("/chat")));

        Assert.Matches(@"(?s)ChatHub\.Send.*'messages'.*CountedStatuses.*'job'", thrown.Message);
    }

    private static Task<TestApp> StartAsync() => TestApp.StartAsync(
        [
            LimitBy.TokenBucket("messages", 1, "1/m", "connection") with { Match = [new("hub", "none")] },
            LimitBy.TokenBucket("searches", 1, "1/h", "ip") with { Match = [new("hub", "ChatHub"), new("hub-method", "find"), new("path", "/chat")] },
            LimitBy.Concurrency("jobs", 1, "1m"),
        ],
        services => services.AddSignalR(hubs => hubs.HandshakeTimeout = hubs.ClientTimeoutInterval = hubs.KeepAliveInterval = TimeSpan.FromHours(1)).AddThrottle().AddThrottle(),
        app =>
        {
            app.MapHub<ChatHub>("/chat");
            app.MapHub<LimitedHub>("/limited").DisableThrottle();
        });

    private static async Task<WebSocket> ConnectAsync(TestApp app, string path)
    {
        var socket = await app.Server.CreateWebSocketClient().ConnectAsync(new(app.Server.BaseAddress, path), CancellationToken.None);
        Assert.Equal("{}\u001e", await ExchangeAsync(socket, """{"protocol":"json","version":1}"""));
        return socket;
    }

    private static async Task ExpectAsync(WebSocket socket, string method, string part) => Assert.Contains(
        part, await ExchangeAsync(socket, $$"""{"type":1,"invocationId":"{{Guid.NewGuid()}}","target":"{{method}}","arguments":[]}"""), StringComparison.Ordinal);

    private static async Task<string> ExchangeAsync(WebSocket socket, string message)
    {
        var buffer = new byte[4096];
        await socket.SendAsync(Encoding.UTF8.GetBytes($"{message}\u001e"), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        return Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, CancellationToken.None)).Count);
    }

    private class ChatHub : Hub
    {
        [Throttle("messages")]
        public string Send() => "done";

        [HubMethodName("find")]
        public string Search() => "done";

        [DisableThrottle]
        public string Free() => "done";

        [Throttle("jobs")]
        public string Fail() => throw new HubException("broken");
    }

    [Throttle("messages")]
    private sealed class LimitedHub : ChatHub;
}
