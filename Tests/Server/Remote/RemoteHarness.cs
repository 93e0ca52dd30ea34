using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote;
using Throttle.Server;
using Throttle.Server.Redis;
using Throttle.Tests.Server.Grpc;

namespace Throttle.Tests.Server.Remote;

/// <summary>A remote throttle, and the server that it asks, on a virtual clock.</summary>
internal sealed class RemoteHarness : EngineHarness
{
    private readonly VirtualTimeProvider _time;
    private readonly LocalThrottle _local;
    private readonly ThrottleServer _server;
    private readonly RemoteThrottle _remote;

    private RemoteHarness(LocalRules rules, VirtualTimeProvider time, LocalThrottle local, ThrottleServer server)
    {
        (Rules, _time, _local, _server) = (rules, time, local, server);
        _remote = new(AddressOf(server), new() { OnError = OnError.Deny, TimeProvider = time });
    }

    public override IThrottle Throttle => _remote;

    public override IRules Rules { get; }

    /// <summary>The throttle of the server.</summary>
    public LocalThrottle Local => _local;

    public override DateTimeOffset Now => _time.GetUtcNow();

    public static async Task<RemoteHarness> StartAsync(params Rule[] rules)
    {
        var (store, time) = (new LocalRules(rules), new VirtualTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero)));
        var local = new LocalThrottle(store, new LocalThrottleOptions { TimeProvider = time });
        return new(store, time, local, await StartServerAsync(store, local));
    }

    /// <summary>Starts a server that offers a throttle over gRPC.</summary>
    public static async Task<ThrottleServer> StartServerAsync(LocalRules rules, IThrottle throttle, string? tokenFile = null)
    {
        var server = new ServerBuilder(new TestEngine(rules, builder => builder.Services.AddSingleton(throttle)));
        server.Options.Urls = ["http://127.0.0.1:0"];
        server.Options.Tokens = tokenFile;
        server.Get<RedisOptions>().Port = "0";
        GrpcCaller.Listen(server);
        return await server.StartAsync();
    }

    /// <summary>The address of a server for gRPC.</summary>
    public static Uri AddressOf(ThrottleServer server) =>
        new($"http://{server.Listeners.Single(listener => listener.IsHttp2).EndPoint}");

    /// <summary>The default options, with another clock for the time-outs.</summary>
    public static RemoteThrottleOptions OptionsOn(TimeProvider timeouts)
    {
        var options = new RemoteThrottleOptions();
        SetRealTime(options, timeouts);
        return options;
    }

    public override async Task AdvanceAsync(TimeSpan duration)
    {
        await SettleAsync();
        _time.Advance(duration);
    }

    /// <remarks>The server starts the requests of one stream in order. So when this one is answered, those before it have reached their buckets.</remarks>
    public override async Task SettleAsync() => await _remote.ReserveEachAsync([]);

    public override Task SettleWaitersAsync(int callers, TimeSpan delay) =>
        Eventually.IsTrueAsync(() => _time.CountTimersAt(Now + delay) >= callers, $"{callers} callers wait for {delay}");

    public override async ValueTask DisposeAsync()
    {
        _remote.Dispose();
        await _server.StopAsync();
        await _server.DisposeAsync();
        await _local.DisposeAsync();
    }

    // Throttle.Remote cannot show its internal types to this suite, because the server has generated types with the same names.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_RealTime")]
    private static extern void SetRealTime(RemoteThrottleOptions options, TimeProvider time);
}
