using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>Hubs beside the middleware, with .NET's client on each transport.</summary>
public sealed class HubTransportTests
{
    public static TheoryData<HttpTransportType> Transports => [HttpTransportType.WebSockets, HttpTransportType.ServerSentEvents, HttpTransportType.LongPolling];

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task Calls_UnderAMatchingRule_CountOnceAndTheirRefusalsAreNoErrors(HttpTransportType transport)
    {
        await using var app = await StartAsync(LimitBy.TokenBucket("all", 11, "1/h", "ip"));
        await using var connection = await ConnectAsync(app, "/plain", transport);

        // The negotiation has taken one permit.
        Assert.Equal(10, await CountAsync(connection, 30));
        Assert.Equal(HubConnectionState.Connected, connection.State);
        Assert.Empty(app.Log.Lines);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task Calls_OfAHubThatNamesARule_CountOnce(HttpTransportType transport)
    {
        await using var app = await StartAsync();
        await using var connection = await ConnectAsync(app, "/named", transport);

        Assert.Equal(4, await CountAsync(connection, 10));
    }

    [Theory]
    [InlineData(HttpTransportType.WebSockets, true)]
    [InlineData(HttpTransportType.WebSockets, false)]
    [InlineData(HttpTransportType.ServerSentEvents, false)]
    [InlineData(HttpTransportType.LongPolling, false)]
    public async Task Connections_ThatAreIdle_HoldNoPlaces(HttpTransportType transport, bool skipsNegotiation)
    {
        await using var app = await StartAsync(LimitBy.Concurrency("places", 2, "1m", "ip"));
        await using var first = await ConnectAsync(app, "/plain", transport, skipsNegotiation);
        await using var second = await ConnectAsync(app, "/plain", transport, skipsNegotiation);

        await Eventually.IsTrueAsync(async () => await app.LeftAsync("places") == 2, "no request holds a place");
        Assert.Equal(3, await CountAsync(first, 3));
    }

    [Fact]
    public async Task Connections_UnderARuleThatMapHubNames_HoldTheirPlaces()
    {
        await using var app = await StartAsync();
        await using var first = await ConnectAsync(app, "/few", HttpTransportType.WebSockets, skipsNegotiation: true);

        await Assert.ThrowsAsync<HttpRequestException>(() => ConnectAsync(app, "/few", HttpTransportType.WebSockets));
        Assert.Equal(3, await CountAsync(first, 3));
    }

    [Fact]
    public async Task Requests_WithAnEmptyConnectionId_Count()
    {
        await using var app = await StartAsync(LimitBy.TokenBucket("all", 1, "1/h", "ip"));

        Assert.Equal("400 429", await app.StatusesAsync(2, "/plain?id="));
    }

    [Fact]
    public async Task Calls_BesideAMatchingRuleForFailedLogins_LockNobodyOut()
    {
        await using var app = await StartAsync(LimitBy.SlidingLog("logins", 5, "10m", "ip").WithLockout(TimeSpan.FromMinutes(15)));
        await using var connection = await ConnectAsync(app, "/plain", HttpTransportType.WebSockets);

        Assert.Equal(10, await CountAsync(connection, 10));
        Assert.Equal(5, await app.LeftAsync("logins"));
    }

    [Fact]
    public async Task Fault_OfAHubMethod_IsStillAnError()
    {
        await using var app = await StartAsync();
        await using var connection = await ConnectAsync(app, "/plain", HttpTransportType.WebSockets);

        await Assert.ThrowsAsync<HubException>(() => connection.InvokeAsync("Fail"));

        Assert.True(app.Log.Contains("Failed to invoke hub method 'Fail'"));
    }

    private static async Task<int> CountAsync(HubConnection connection, int calls)
    {
        var passed = 0;
        for (var i = 0; i < calls; i++)
        {
            var thrown = await Record.ExceptionAsync(() => connection.InvokeAsync<string>("Send"));
            Assert.True(thrown is null || thrown.Message.Contains("try again in", StringComparison.Ordinal), thrown?.Message);
            passed += thrown is null ? 1 : 0;
        }

        return passed;
    }

    private static async Task<HubConnection> ConnectAsync(TemplateApp app, string path, HttpTransportType transport, bool skipsNegotiation = false)
    {
        var connection = new HubConnectionBuilder()
            .WithUrl(new Uri(app.Address, path), transport, options => options.SkipNegotiation = skipsNegotiation).Build();
        await connection.StartAsync();
        return connection;
    }

    private static Task<TemplateApp> StartAsync(params Rule[] rules) => TemplateApp.StartAsync(
        services => services
            .AddThrottle([.. rules, LimitBy.TokenBucket("messages", 5, "1/h", "ip") with { OnlyByName = true }])
            .AddThrottle(LimitBy.Concurrency("open", 1, "1m") with { OnlyByName = true })
            .AddThrottleMiddleware(
                options => Array.ForEach(Array.FindAll(rules, rule => rule.Id == "logins"), rule => options.CountedStatuses[rule.Id] = [401]))
            .AddSignalR().AddThrottle(),
        app =>
        {
            app.UseThrottle();
            app.MapHub<PlainHub>("/plain");
            app.MapHub<PlainHub>("/few").RequireThrottle("open");
            app.MapHub<NamedHub>("/named");
        });

    private class PlainHub : Hub
    {
        public string Send() => "done";

        public string Fail() => throw new HubException("broken");
    }

    [Throttle("messages")]
    private sealed class NamedHub : PlainHub;
}
