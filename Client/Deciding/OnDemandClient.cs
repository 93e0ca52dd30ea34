using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Client.Usage;
using Throttle.Core.Time;

namespace Throttle.Client.Deciding;

/// <summary>The services of <c>AddThrottleClient</c> for a host that has not registered them. They end with that host.</summary>
/// <remarks>
/// A running host accepts no further hosted service, and Orleans no further step of its lifecycle. The last signal before the host leaves
/// the cluster is <see cref="IHostApplicationLifetime.ApplicationStopping"/>. Requests still drain after it, so the engine answers until
/// the host has stopped.
/// </remarks>
internal sealed class OnDemandClient : IDisposable
{
    private static readonly TimeSpan HostCheckInterval = TimeSpan.FromSeconds(1);

    private readonly IServiceProvider _host;
    private readonly ServiceProvider _services;
    private readonly ClusterRules _rules;
    private readonly UsageReporter _usage;
    private readonly IHostedService[] _hosted;
    private readonly TimeSpan _longestStop;
    private readonly BackgroundLoops _loops;
    private volatile bool _isStopping;

    public OnDemandClient(IServiceProvider host)
    {
        _host = host;
        _services = Register(host).BuildServiceProvider();
        _rules = _services.GetRequiredService<ClusterRules>();
        Engine = new(_services, this);
        _usage = _services.GetRequiredService<UsageReporter>();
        _hosted = [_usage, _services.GetRequiredService<PendingReturns>(), _services.GetRequiredService<Prefetcher>()];
        _longestStop = Timeouts.OfStep(_services.GetRequiredService<IOptions<ThrottleClientOptions>>().Value.Timeout);
        _loops = new(
            host.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Messaging),
            _services.GetRequiredService<ILogger<OnDemandClient>>());
    }

    public CallersEngine Engine { get; }

    /// <summary>Whether the host has begun to stop, so that no periodic report of usage follows.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>Begins to follow the rules and the host.</summary>
    public void Start()
    {
        _services.GetRequiredService<ClusterCircuit>().Enable();
        _rules.StartAsync(seed: null, CancellationToken.None).Ignore();
        _loops.Repeat("The watch for the end of the host", () => HostCheckInterval, EndIfHostIsDisposed);
        if (_host.GetService<IHostApplicationLifetime>() is { } lifetime)
        {
            lifetime.ApplicationStopping.Register(BeginStop);
            lifetime.ApplicationStopped.Register(Dispose);
        }
    }

    public Task ReportUsageAsync() => _usage.FlushAsync(CancellationToken.None);

    public void Dispose()
    {
        _loops.Dispose();
        _services.Dispose();
    }

    private static IServiceCollection Register(IServiceProvider host)
    {
        // A container does not dispose the instances that it is given.
        var services = new ServiceCollection();
        services.AddSingleton(host.GetRequiredService<IGrainFactory>());
        services.AddSingleton(host.GetRequiredService<ILoggerFactory>());
        services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        foreach (var clock in new[] { TimeProviderNames.Grains, TimeProviderNames.Messaging })
        {
            services.AddKeyedSingleton(clock, host.GetRequiredKeyedService<TimeProvider>(clock));
        }

        if (host.GetService<IClusterManifestProvider>() is { } manifests)
        {
            services.AddSingleton(manifests);
        }

        return ThrottleClientServices.AddThrottleClient(services);
    }

    /// <summary>Reports the usage, and gives prefetched permits back. The host waits for that, but for one time-out at most.</summary>
    private void BeginStop()
    {
        _isStopping = true;
        _rules.ExpectDisconnect();
        var stopping = Task.Run(StopHostedAsync, CancellationToken.None);
        stopping.Wait(_longestStop, CancellationToken.None);
    }

    private async Task StopHostedAsync()
    {
        var stops = Array.ConvertAll(_hosted, service => service.StopAsync(CancellationToken.None));
        await Task.WhenAll(stops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A host that is disposed without a stop gives no signal.</summary>
    private void EndIfHostIsDisposed()
    {
        try
        {
            _host.GetService<ILoggerFactory>();
        }
        catch (ObjectDisposedException)
        {
            Dispose();
        }
    }
}
