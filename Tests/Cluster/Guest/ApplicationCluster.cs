using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Storage;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Queues;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application's cluster with Orleans' default directory, in which each silo is configured by itself.</summary>
internal sealed class ApplicationCluster : IAsyncDisposable, ILogger, ILoggerProvider
{
    private readonly InProcessTestCluster _cluster;
    private Action<ISiloBuilder>? _next;

    public ApplicationCluster(params Rule[] rules)
    {
        Rules = rules;
        var builder = new InProcessTestClusterBuilder(0);
        (builder.Options.ConfigureFileLogging, builder.Options.AssumeHomogenousSilosForTesting) = (false, false);

        // The test host has no public switch for the directory that applications have in production.
        typeof(InProcessTestClusterOptions).GetProperty("UseTestClusterGrainDirectory", BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(builder.Options, false);
        builder.ConfigureSilo((_, silo) =>
        {
            silo.Configure<GrainDirectoryOptions>(directory => directory.CacheSize = 1_000).ConfigureLogging(logging => logging.AddProvider(this));
            _next?.Invoke(silo);
        });
        _cluster = ClusterPorts.Build(builder);
    }

    public Rule[] Rules { get; set; }

    public VirtualTimeProvider Time { get; } = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public TestStorage Storage { get; } = new();

    public Worker Worker { get; } = new();

    public ConcurrentQueue<string> Warnings { get; } = new();

    public IReadOnlyList<InProcessSiloHandle> Silos => [.. _cluster.Silos];

    public static IGrainFactory GrainsOf(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<IGrainFactory>();

    public void AddThrottle(ISiloBuilder silo) => silo.AddThrottleGrains(options => options.FirstRules = new(Rules)).Services
        .AddKeyedSingleton<IGrainStorage>(ThrottleProviders.Storage, Storage)
        .AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, Time)
        .AddSingleton<IWorkProcessor>(Worker)
        .AddThrottleClient(options => options.MaxPrefetch = 0);

    /// <summary>Starts a silo. Without a configuration, it has Throttle's assemblies and nothing else of it.</summary>
    public async Task<InProcessSiloHandle> StartAsync(Action<ISiloBuilder>? configure = null)
    {
        _next = configure;
        var silo = await _cluster.StartAdditionalSiloAsync();
        await AgreeAsync();
        return silo;
    }

    public async Task StopAsync(InProcessSiloHandle silo, bool isKilled = false)
    {
        await (isKilled ? _cluster.KillSiloAsync(silo) : _cluster.StopSiloAsync(silo));
        await AgreeAsync();
    }

    /// <summary>Ends a live grain as Orleans would.</summary>
    public Task DeactivateAsync(IAddressable grain, DeactivationReasonCode reason)
    {
        Assert.True(_cluster.TryGetGrainContext(grain.GetGrainId(), out var context), $"{grain.GetGrainId()} is not active.");
        context.Deactivate(new(reason, "A test ends the grain."));
        return context.Deactivated;
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    void IDisposable.Dispose()
    {
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning)
        {
            Warnings.Enqueue(formatter(state, exception));
        }
    }

    private Task AgreeAsync() => Eventually.IsTrueAsync(async () => (await Task.WhenAll(Silos.Select(KnowsAllAsync))).All(knows => knows), "the silos know one another");

    private async Task<bool> KnowsAllAsync(InProcessSiloHandle silo)
    {
        var (members, running) = (silo.ServiceProvider.GetRequiredService<IClusterMembershipService>(), Silos.Select(each => each.SiloAddress).ToHashSet());
        await members.Refresh();
        return running.SetEquals(silo.ServiceProvider.GetRequiredService<IClusterManifestProvider>().Current.Silos.Keys)
            && members.CurrentSnapshot.Members.Values.All(member => member.Status is not (SiloStatus.ShuttingDown or SiloStatus.Stopping));
    }
}
