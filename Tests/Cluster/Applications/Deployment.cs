using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Silo;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>Registers an engine in an application, and starts and stops the server that the engine needs, always on the same ports.</summary>
internal sealed class Deployment(EngineKind engine) : IAsyncDisposable
{
    private static readonly Rule[] Rules =
    [
        LimitBy.TokenBucket("open", capacity: 2, refill: 1, TimeSpan.FromHours(1), "guest"),
        LimitBy.TokenBucket("closed", capacity: 2, refill: 1, TimeSpan.FromHours(1), "card") with { OnError = OnError.Deny },
        LimitBy.Concurrency("jobs", limit: 1, TimeSpan.FromHours(1), "job"),
    ];

    private readonly (int Application, int Silo, int Gateway, int Grpc) _ports = (FreePorts.Take(), FreePorts.Take(), FreePorts.Take(), FreePorts.Take());
    private Func<Task>? _stop;

    /// <summary>The clock of the time-outs of the application's cluster client.</summary>
    public SkippingClock Clock { get; } = new();

    /// <summary>Whether the application is a silo. Only an Orleans client cannot be one.</summary>
    public bool HasSilo => engine != EngineKind.OrleansClient;

    /// <summary>The only code that differs between the applications. It imports none of the namespaces of the registration methods.</summary>
    public void Register(IHostApplicationBuilder builder, Action<ISiloBuilder> configure)
    {
        if (HasSilo)
        {
            var primary = engine == EngineKind.SiloWithoutGrains && _stop is not null ? _ports.Silo : _ports.Application;
            builder.UseOrleans(silo =>
            {
                configure(Join(silo, _ports.Application, primary));
                _ = engine == EngineKind.OwnSilo ? AddGrains(silo) : silo;
            });
        }
        else
        {
            builder.UseOrleansClient(client => client.UseLocalhostClustering(_ports.Gateway, "throttle", "throttle"));
        }

        Clock.AddTo(builder.Services);
        var isDown = _stop is null;
        builder.Configuration["ConnectionStrings:throttle"] = $"http://127.0.0.1:{_ports.Grpc}";
        _ = engine switch
        {
            EngineKind.Local => builder.Services.AddThrottle(Rules),
            EngineKind.Remote => builder.Services.AddThrottleRemote(),
            _ => builder.Services.AddThrottleClient(options => options.StartsWithoutCluster = isDown && !HasSilo),
        };
    }

    /// <param name="isFirst">Whether the application has not started yet.</param>
    public async Task StartServerAsync(bool isFirst)
    {
        if (engine is EngineKind.Remote or EngineKind.OrleansClient)
        {
            var server = await SiloServer.StartAsync(
                [("Cluster:SiloPort", $"{_ports.Silo}"), ("Cluster:Primary", $"127.0.0.1:{_ports.Silo}"), ("Cluster:GatewayPort", $"{_ports.Gateway}"), ("Grpc:Port", $"{_ports.Grpc}")]);
            _stop = async () =>
            {
                await server.StopAsync();
                await server.DisposeAsync();
            };
            await server.Rules.ReplaceAsync(Rules);
        }
        else if (engine == EngineKind.SiloWithoutGrains)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleans(silo => AddGrains(Join(silo, _ports.Silo, isFirst ? _ports.Silo : _ports.Application))
                .Configure<GrainTypeOptions>(grains => grains.Classes.Remove(typeof(WorkerGrain))));
            var host = builder.Build();
            _stop = async () =>
            {
                await host.StopAsync();
                host.Dispose();
            };
            await host.StartAsync();
        }
    }

    public Task StopServerAsync() => Interlocked.Exchange(ref _stop, null)?.Invoke() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync() => await StopServerAsync();

    private static ISiloBuilder Join(ISiloBuilder silo, int port, int primary) => silo
        .UseLocalhostClustering(port, 0, new IPEndPoint(IPAddress.Loopback, primary))
        .Configure<SiloMessagingOptions>(messaging => messaging.ResponseTimeout = Patience.OfTest);

    private static ISiloBuilder AddGrains(ISiloBuilder silo) => silo.AddMemoryGrainStorage("throttle").AddThrottleGrains(options => options.FirstRules = new(Rules));
}
