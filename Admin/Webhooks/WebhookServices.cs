using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Queues;

namespace Throttle.Server.Webhooks;

/// <summary>Adds webhooks to a host that has an <see cref="IThrottle"/> among its services.</summary>
public static class WebhookServices
{
    /// <summary>Adds the processor, and its metrics to the throttle's meter.</summary>
    public static IServiceCollection AddThrottleWebhooks(this IServiceCollection services, TimeProvider clock, WebhookOptions options)
    {
        ArgumentNullException.ThrowIfNull(services);
        return services.AddSingleton(_ => new WebhookProcessor(clock, options))
            .AddSingleton<IWorkProcessor>(provider => provider.GetRequiredService<WebhookProcessor>())
            .AddSingleton<WebhookMeter>();
    }

    /// <summary>Measures current and waiting deliveries.</summary>
    internal sealed class WebhookMeter : IDisposable
    {
        private readonly Meter _meter;

        public WebhookMeter(IThrottle scope, WebhookProcessor processor)
        {
            _meter = new(new MeterOptions(ThrottleInstruments.MeterName) { Scope = scope });
            _meter.CreateObservableUpDownCounter(
                "throttle.webhook.active", () => processor.Active, "{delivery}", "Current deliveries to webhooks. Each uses one connection.");
            _meter.CreateObservableUpDownCounter(
                "throttle.webhook.waiting", () => processor.Waiting, "{delivery}", "Deliveries to webhooks that are due and wait because too many others are running.");
        }

        public void Dispose() => _meter.Dispose();
    }
}
