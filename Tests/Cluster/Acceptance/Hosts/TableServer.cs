using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Server;
using Throttle.Server.Redis;
using Throttle.Tests.Server;
using Throttle.Tests.Server.Grpc;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A server with every front before the throttle of a silo, and its gRPC clients.</summary>
internal sealed class TableServer : IAsyncDisposable
{
    private readonly ThrottleServer _server;

    private TableServer(ThrottleServer server, TimeProvider clock)
    {
        _server = server;
        Grpc = new(server);
        Remote = new(new Uri($"http://127.0.0.1:{Grpc.Port}"), new() { TimeProvider = clock });
    }

    public string Address => _server.Addresses[0];

    public IPEndPoint Resp => _server.Listeners.Single(listener => listener is { IsHttp: false, IsHttp2: false }).EndPoint!;

    public GrpcCaller Grpc { get; }

    public RemoteThrottle Remote { get; }

    public static async Task<TableServer> StartAsync(IServiceProvider silo, TimeProvider clock)
    {
        var engine = new TestEngine(silo.GetRequiredService<IRules>(), builder =>
        {
            builder.Services.AddSingleton(silo.GetRequiredService<IThrottle>());
            builder.Services.AddSingleton(silo.GetRequiredService<IInlineLimits>());
        });

        // The thread pool serves other tests, too. Its delay would let the server shed the callers of a batch.
        var server = new ServerBuilder(engine) { IsBehind = () => false };
        server.Options.Urls = ["http://127.0.0.1:0"];
        server.Get<RedisOptions>().EndPoint = new(IPAddress.Loopback, 0);
        GrpcCaller.Listen(server);
        return new(await server.StartAsync(), clock);
    }

    public async ValueTask DisposeAsync()
    {
        Remote.Dispose();
        Grpc.Dispose();
        await _server.StopAsync();
        await _server.DisposeAsync();
    }
}
