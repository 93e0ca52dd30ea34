using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;
using Orleans.TestingHost;
using Throttle.Client.Usage;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Silos with only <c>AddThrottleGrains</c>, and a client that registers nothing of Throttle.</summary>
public sealed class PlainCluster : IAsyncLifetime, IAsyncDisposable
{
    public PlainCluster()
    {
        var builder = new InProcessTestClusterBuilder(1) { Options = { ConfigureFileLogging = false } };
        builder.ConfigureSilo((_, silo) =>
        {
            AddTestServices(silo.Services, SiloLog);
            silo.Services.AddKeyedSingleton<IGrainStorage>(ThrottleProviders.Storage, Storage);
            silo.AddThrottleGrains();
        });
        builder.ConfigureClient(client => AddTestServices(client.Services, ClientLog));
        Host = ClusterPorts.Build(builder);
    }

    public InProcessTestCluster Host { get; }

    public VirtualTimeProvider Time { get; } = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public TestStorage Storage { get; } = new();

    public LoggedWarnings SiloLog { get; } = new();

    public LoggedWarnings ClientLog { get; } = new();

    public IClusterClient Client => Host.Client;

    public IHost ClientHost => Client.ServiceProvider.GetRequiredService<IHost>();

    public IServiceProvider Silo => Host.Silos[0].ServiceProvider;

    public static async Task<PlainCluster> StartAsync(params Rule[] rules)
    {
        var cluster = new PlainCluster();
        await cluster.InitializeAsync();
        foreach (var rule in rules)
        {
            await cluster.Client.GetGrain<IRuleGrain>(IRuleGrain.Key).SetAsync(rule);
        }

        return cluster;
    }

    /// <summary>Returns the usage of a rule in the whole cluster, after the first silo has reported its own.</summary>
    public async Task<UsageCounts> UsageOfAsync(string rule)
    {
        await Silo.GetRequiredService<UsageReporter>().ReportAsync(isEvenIfNothing: false, CancellationToken.None);
        var usage = await Silo.GetRequiredService<IGrainFactory>().GetGrain<IUsageGrain>(IUsageGrain.Key).GetAsync();
        var rows = usage.ToReport().Rows.Where(row => row.Rule == rule);
        return rows.Aggregate(default(UsageCounts), (sum, row) => sum + row.Counts);
    }

    public Task InitializeAsync() => Host.DeployAsync();

    public async Task DisposeAsync() => await Host.DisposeAsync();

    ValueTask IAsyncDisposable.DisposeAsync() => Host.DisposeAsync();

    private void AddTestServices(IServiceCollection services, LoggedWarnings log)
    {
        services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, Time);
        services.AddSingleton<ILoggerProvider>(log);
    }
}
