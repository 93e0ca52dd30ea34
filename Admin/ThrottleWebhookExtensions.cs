using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Server.Webhooks;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers webhooks, without a <c>using</c> directive.</summary>
public static class ThrottleWebhookExtensions
{
    /// <summary>
    /// Posts queued work to the <c>deliver.url</c> of its rule, as a Throttle server does. Call it in each process that owns queues:
    /// in every silo, or beside <c>AddThrottle</c>. Calling it again only adds settings.
    /// </summary>
    /// <remarks>
    /// Internal addresses, including loopback, are refused unless <see cref="WebhookOptions.Allow"/> names them. An
    /// <c>IWorkProcessor</c> that was registered earlier keeps the rules that it accepts.
    /// </remarks>
    /// <param name="services">The services of any host. Its <see cref="TimeProvider"/> is used if there is one.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <exception cref="OptionsValidationException">Thrown when the host starts: it lists all invalid options.</exception>
    public static IServiceCollection AddThrottleWebhooks(this IServiceCollection services, Action<WebhookOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (configure is not null)
        {
            services.Configure(configure);
        }

        if (services.Any(service => service.ServiceType == typeof(WebhookProcessor)))
        {
            return services;
        }

        // A library cannot tell who can reach the application and edit its rules, so it guards like a server on a public address.
        services.AddOptions<WebhookOptions>().PostConfigure(options => options.Allow ??= []).ValidateOnStart();
        services.AddSingleton<IValidateOptions<WebhookOptions>, WebhookOptionsValidator>();
        services.AddSingleton<IHostedService>(provider =>
            WebhookServices.RotationOf(OptionsOf(provider), provider.GetRequiredService<ILogger<WebhookProcessor>>()));
        services.AddSingleton<IHostedService>(provider =>
            WebhookServices.CredentialRotationOf(OptionsOf(provider), provider.GetRequiredService<ILogger<WebhookProcessor>>()));
        return services.AddProcessor(provider => new(provider.GetService<TimeProvider>() ?? TimeProvider.System, OptionsOf(provider)));
    }

    // The validation at the start uses the monitor. Sharing its instance reads a secret only once, as a pipe requires.
    private static WebhookOptions OptionsOf(IServiceProvider services) =>
        services.GetRequiredService<IOptionsMonitor<WebhookOptions>>().CurrentValue;
}
