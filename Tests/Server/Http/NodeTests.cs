using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;

namespace Throttle.Tests.Server.Http;

public sealed class NodeTests
{
    [Theory]
    [InlineData("127.0.0.1:8080")]
    [InlineData("https://127.0.0.1:0")]
    [InlineData("http://127.0.0.1:0/base")]
    [InlineData("http://localhost:0")]
    [InlineData("http://127.0.0.1:65536")]
    public async Task Start_FaultyAddress_SaysWhatIsWrong(string url)
    {
        var server = TestNode.NewServer();
        server.Options.Urls = [url];
        ApprovedMessages.Expect(url, Assert.Single((await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync())).Faults));
    }

    [Theory]
    [InlineData("")]
    [InlineData("two words")]
    [InlineData("tökèn")]
    public async Task Start_FaultyToken_IsRefusedWithoutRepeatingIt(string token)
    {
        var server = TestNode.NewServer();
        server.Options.AdminToken = token;
        var e = await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync());
        Assert.Contains("use 1 to 1000 visible ASCII characters", e.Message, StringComparison.Ordinal);
        Assert.True(token.Length == 0 || !e.Message.Contains(token, StringComparison.Ordinal), "The token is in the message.");
    }

    [Fact]
    public async Task Start_FaultyNumbers_AreRefused()
    {
        var server = TestNode.NewServer();
        (server.Options.Urls, server.Options.MaxBuckets, server.Options.DrainTimeout) = ([], 0, TimeSpan.FromTicks(-1));

        var e = await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync());

        Assert.Equal(3, e.Faults.Count);
    }

    [Fact]
    public async Task Start_FaultyRuleFile_ListsItsFaults()
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, "version: 1\nrules:\n  - id: x\n    limit: { algorithm: gcra, rate: 0/s, burst: 0 }\n");
            var server = TestNode.NewServer();
            server.Options.Rules = path;
            var e = await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync());
            var faults = Assert.IsType<InvalidRulesException>(e.InnerException).Faults;
            Assert.Equal(2, faults.Count);
            Assert.All(faults, f => Assert.Equal(4, f.Line));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public async Task Start_AddressTaken_SaysSo()
    {
        await using var first = await TestNode.StartAsync();
        var url = first.Address.ToString().TrimEnd('/');
        var second = TestNode.NewServer();
        second.Options.Urls = [url];
        var fault = Assert.Single((await Assert.ThrowsAsync<ServerStartException>(() => second.StartAsync())).Faults);
        ApprovedMessages.Expect("port in use", fault.Replace(url, "URL", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Start_WithoutRules_HasTheSamples()
    {
        await using var node = await TestNode.NewServer().StartAsync();
        Assert.NotEmpty(node.Rules.Current.Rules);
        Assert.Null(node.VirtualClock);
        Assert.Null(node.AdminToken);
        await node.StopAsync();
    }

    [Fact]
    public async Task Stop_RequestInFlight_IsFinishedFirst()
    {
        await using var node = await TestNode.StartAsync("""
            version: 1
            rules:
              - { id: jobs, limit: { algorithm: concurrency, limit: 1, lease: 1h } }
            """, o => o.Options.DrainTimeout = TimeSpan.FromHours(1));
        await node.AskAsync("""{"attributes":{}}""");
        using var client = node.NewClient();
        var waiting = client.PostAsync("/v1/acquire", new StringContent("""{"attributes":{},"wait":"5s"}"""));
        var engine = Assert.IsType<Throttle.Core.Local.LocalThrottle>(node.Node.Throttle);
        await Eventually.IsTrueAsync(() => engine.WaiterCount == 1, "the request waits in the engine");

        var stopping = node.Node.StopAsync();
        await RefusedAsync(node.Address);
        Assert.False(stopping.IsCompleted, "The node stopped with a request in flight.");
        node.Node.VirtualClock!.Advance(TimeSpan.FromSeconds(5));

        using var answer = await waiting;
        Assert.Equal(429, (int)answer.StatusCode);
        await stopping;
        await node.Node.WaitForShutdownAsync();
    }

    [Fact]
    public async Task Stop_RequestThatDoesNotEnd_IsCutOffAfterTheDrainTime()
    {
        var hanging = new HangingRequests();
        await using var node = await TestNode.StartAsync(
            configure: server => server.Options.DrainTimeout = TimeSpan.FromHours(1),
            addServices: services => services.AddSingleton<IStartupFilter>(hanging));
        var clock = new SkippingClock();
        node.Node.Services.GetRequiredService<ServerOptions>().DrainClock = clock;
        using var client = node.NewClient();
        var waiting = client.PostAsync("/hangs", null);
        await hanging.Entered.Task.WaitAsync(Patience.OfTest);

        var stop = node.Node.StopAsync();
        await RefusedAsync(client.BaseAddress!);
        clock.Skip(TimeSpan.FromMinutes(30));
        Assert.False(waiting.IsCompleted);
        clock.Skip(TimeSpan.FromMinutes(10));

        await stop.WaitAsync(Patience.OfTest);
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => waiting);
    }

    [Fact]
    public async Task Dispose_OfAServerThatNobodyAsked_EndsAllItsMetrics()
    {
        var isOurs = new AsyncLocal<bool>();
        var open = new ConcurrentDictionary<Instrument, bool>();
        using var listener = new MeterListener();
        listener.MeasurementsCompleted = (instrument, _) => open.TryRemove(instrument, out bool _);
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (isOurs.Value && instrument.Meter.Name == "Throttle")
            {
                open[instrument] = true;
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.Start();
        isOurs.Value = true;
        var node = await TestNode.StartAsync();
        Assert.NotEmpty(open);

        await node.DisposeAsync();

        Assert.Empty(open.Keys.Select(instrument => instrument.Name));
    }

    /// <summary>Waits until nobody listens at the address.</summary>
    internal static Task RefusedAsync(Uri address) => Eventually.IsTrueAsync(
        async () =>
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                await socket.ConnectAsync(IPAddress.Loopback, address.Port);
                return false;
            }
            catch (SocketException)
            {
                return true;
            }
        },
        $"{address} takes no connection after the node was asked to stop");

    private sealed class HangingRequests : IStartupFilter
    {
        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            app.Map("/hangs", branch => branch.Run(context =>
            {
                Entered.SetResult();
                return new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
            }));
            next(app);
        };
    }
}
