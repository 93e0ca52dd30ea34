using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Core;

namespace Throttle.Tests.Harness.Faults;

/// <summary>Asks as a .NET program beside the cluster does, through an Orleans client with the default settings.</summary>
internal sealed class ClientCaller : ICaller
{
    private readonly IHost _host;
    private readonly IThrottle _throttle;

    private ClientCaller(IHost host) => (_host, _throttle) = (host, host.Services.GetRequiredService<IThrottle>());

    /// <summary>Connects a client.</summary>
    public static async Task<ClientCaller> ConnectAsync(FaultCluster cluster)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client =>
        {
            client.UseRedisClustering($"{cluster.Storage.Endpoint}");
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("throttle", "throttle"));
        });
        builder.Services.AddThrottleClient();
        var host = builder.Build();
        await host.StartAsync();
        return new(host);
    }

    public async Task<Outcome> AskAsync(LoadKey key)
    {
        var decision = await _throttle.AcquireAsync([(key.Durability, key.User)]);
        return decision.Error is not null ? Outcome.OnError : decision.IsAllowed ? Outcome.Granted : Outcome.Refused;
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
