using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core.Time;

namespace Throttle.Client;

/// <summary>Connects the Orleans client while the host runs; see <see cref="ThrottleClientOptions.StartsWithoutCluster"/>.</summary>
internal sealed partial class BackgroundStart(IHostedService client, TimeSpan timeout, TimeProvider time, ILogger<BackgroundStart> log)
    : IHostedService, IDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private Task _starting = Task.CompletedTask;

    /// <summary>Wraps the hosted service of the Orleans client. Without the option, the host gets that service itself.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var hasOrleans = services.Any(service => service.ServiceType == typeof(IClusterClient));
        services.AddOptions<ThrottleClientOptions>().Validate(
            options => hasOrleans || !options.StartsWithoutCluster,
            $"{nameof(ThrottleClientOptions.StartsWithoutCluster)} needs the Orleans client; call UseOrleansClient before AddThrottleClient.");
        for (var i = 0; i < services.Count; i++)
        {
            if (services[i] is { IsKeyedService: false, ImplementationFactory: { } create } service && service.ServiceType == typeof(IHostedService)
                && create.Target?.GetType().Assembly == typeof(IClusterClient).Assembly)
            {
                services[i] = ServiceDescriptor.Singleton<IHostedService>(provider => Wrap((IHostedService)create(provider), provider));
            }
        }
    }

    /// <summary>Returns the filter for failed connections. Orleans' own gives up after three minutes.</summary>
    public static IClientConnectionRetryFilter FilterOf(IServiceProvider services, IClientConnectionRetryFilter usual) =>
        OptionsOf(services).StartsWithoutCluster
            ? new EndlessRetries(ClockOf(services), services.GetRequiredService<ILogger<BackgroundStart>>())
            : usual;

    /// <summary>Waits for one time-out at most, so that a healthy cluster decides the first requests.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _starting = ConnectAsync();
        await _starting.WaitAsync(Timeouts.OfCall(timeout, time), time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _starting.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.StopAsync(cancellationToken).ConfigureAwait(false);
    }

    public void Dispose() => _stopping.Cancel();

    private static ThrottleClientOptions OptionsOf(IServiceProvider services) => services.GetRequiredService<IOptions<ThrottleClientOptions>>().Value;

    private static TimeProvider ClockOf(IServiceProvider services) => services.GetService<ContactClock>()?.Time ?? TimeProvider.System;

    private static IHostedService Wrap(IHostedService service, IServiceProvider services) =>
        service is IClusterClient && OptionsOf(services) is { StartsWithoutCluster: true } options
            ? new BackgroundStart(service, options.Timeout, ClockOf(services), services.GetRequiredService<ILogger<BackgroundStart>>())
            : service;

    private async Task ConnectAsync()
    {
        try
        {
            await client.StartAsync(_stopping.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            LogGivenUp(log, e);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The cluster cannot be reached. Until it can, OnError decides all requests")]
    private static partial void LogUnreachable(ILogger log, Exception reason);

    [LoggerMessage(2, LogLevel.Error, "The Orleans client has given up connecting. OnError decides all requests until the application is restarted")]
    private static partial void LogGivenUp(ILogger log, Exception reason);

    private sealed class EndlessRetries(TimeProvider time, ILogger log) : IClientConnectionRetryFilter
    {
        private bool _hasWarned;

        public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
        {
            if (!Interlocked.Exchange(ref _hasWarned, true))
            {
                LogUnreachable(log, exception);
            }

            await Task.Delay(RetryInterval, time, cancellationToken).ConfigureAwait(false);
            return true;
        }
    }
}
