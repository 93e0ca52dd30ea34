using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>Knows the open connections of an external client. A call that it sends to the gateway of a killed silo is never answered.</summary>
internal sealed class GatewayWatch
{
    private readonly ConcurrentDictionary<ConnectionContext, EndPoint?> _open = [];

    public void AddTo(IClientBuilder client) =>
        client.Configure<ClientConnectionOptions>(options => options.ConfigureConnection(builder => builder.Use(next => one => RunAsync(one, next))));

    public bool IsConnectedTo(SiloAddress gateway) => _open.Values.Contains(gateway.Endpoint);

    private async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        _open[connection] = connection.RemoteEndPoint;
        try
        {
            await next(connection);
        }
        finally
        {
            _open.TryRemove(connection, out _);
        }
    }
}
