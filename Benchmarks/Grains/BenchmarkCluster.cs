using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Testing;

namespace Throttle.Benchmarks.Grains;

/// <summary>A silo on free ports, and a client that reaches it over TCP, all in this process.</summary>
internal sealed class BenchmarkCluster : IAsyncDisposable
{
    /// <summary>The rule that matches every request with a user.</summary>
    public const string RuleId = "per-user";

    /// <summary>A rule whose buckets are persisted, for the attribute <c>customer</c>.</summary>
    public const string PersistedRuleId = "per-customer";

    private readonly IHost _silo;
    private readonly IHost _client;

    private BenchmarkCluster(IHost silo, IHost client) => (_silo, _client) = (silo, client);

    /// <summary>The services of the silo, which include a hosted client.</summary>
    public IServiceProvider Silo => _silo.Services;

    /// <summary>The services of the external client.</summary>
    public IServiceProvider External => _client.Services;

    /// <summary>Starts the silo and the client.</summary>
    /// <param name="storage">Adds the storage; null for one in memory.</param>
    public static async Task<BenchmarkCluster> StartAsync(Action<ISiloBuilder>? storage = null)
    {
        storage ??= silo => silo.AddMemoryGrainStorage("throttle");
        var (siloPort, gatewayPort) = (FreePorts.Take(), FreePorts.Take());
        var silo = await StartAsync(builder => builder.UseOrleans(orleans =>
        {
            storage(orleans);

            // These benchmarks measure activated buckets, however many there are.
            orleans.UseLocalhostClustering(siloPort, gatewayPort).AddThrottleGrains(options => options.FewActivations = int.MaxValue);
        }));

        // No client can use the capacity up, not even one that takes permits ahead. The bucket refills within a second, so the silo keeps it in memory.
        await silo.Services.GetRequiredService<IRules>().ReplaceAsync(
            [LimitBy.TokenBucket(RuleId, 1_000_000_000, "1000000000/s", "user"), LimitBy.TokenBucket(PersistedRuleId, 1_000_000_000, "1000000000/d", "customer")]);
        return new(silo, await StartAsync(builder => builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(gatewayPort))));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var host in (IHost[])[_client, _silo])
        {
            await host.StopAsync();
            host.Dispose();
        }
    }

    private static async Task<IHost> StartAsync(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateApplicationBuilder();

        // The output is for figures only. An error ends the run with an exception.
        builder.Logging.ClearProviders();
        configure(builder);
        builder.Services.AddThrottleClient();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
