using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Queues;
using Throttle.Server.Files;

namespace Throttle.Server.Webhooks;

/// <summary>Adds webhooks to a host that has an <see cref="IThrottle"/> among its services.</summary>
public static class WebhookServices
{
    /// <summary>Adds the processor, and its metrics to the throttle's meter.</summary>
    public static IServiceCollection AddThrottleWebhooks(this IServiceCollection services, TimeProvider clock, WebhookOptions options)
    {
        ArgumentNullException.ThrowIfNull(services);
        return services.AddProcessor(_ => new WebhookProcessor(clock, options));
    }

    /// <summary>Adds the processor that a function creates, and its metrics.</summary>
    internal static IServiceCollection AddProcessor(this IServiceCollection services, Func<IServiceProvider, WebhookProcessor> create)
    {
        services.AddSingleton(create);
        services.AddSingleton<IWorkProcessor>(provider => provider.GetRequiredService<WebhookProcessor>());
        return services.AddHostedService<WebhookMeter>();
    }

    /// <summary>Returns a service that puts each new content of <see cref="WebhookOptions.SecretFile"/> in force.</summary>
    internal static SecretRotation RotationOf(WebhookOptions options, ILogger log) =>
        new(options.SecretFile, "webhook secret file", secret => options.Secret = WebhookSecret.Parse(secret), log);

    /// <summary>Returns a service that puts each new content of <see cref="WebhookOptions.CredentialsFile"/> in force.</summary>
    internal static SecretRotation CredentialRotationOf(WebhookOptions options, ILogger log) =>
        new(options.CredentialsFile, "webhook credentials file", text => options.Credentials = WebhookCredentials.Parse(text), log)
        {
            Read = WebhookCredentials.ReadText,
        };

    /// <summary>Measures current and waiting deliveries.</summary>
    private sealed class WebhookMeter : IHostedService, IDisposable
    {
        private readonly Meter _meter;

        public WebhookMeter(WebhookProcessor processor, IThrottle? throttle = null, IMeterFactory? meters = null)
        {
            // Without a scope, every server in this process would export these values as its own.
            var scope = (object?)throttle ?? meters;
            _meter = new(new MeterOptions(ThrottleInstruments.MeterName) { Scope = scope });
            _meter.CreateObservableUpDownCounter(
                "throttle.webhook.active", () => processor.Active, "{delivery}", "Current deliveries to webhooks. Each uses one connection.");
            _meter.CreateObservableUpDownCounter(
                "throttle.webhook.waiting", () => processor.Waiting, "{delivery}", "Deliveries to webhooks that are due and wait because too many others are running.");
        }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => _meter.Dispose();
    }
}
