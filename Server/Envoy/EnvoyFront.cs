using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Throttle.Server.Grpc;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server.Envoy;

/// <summary>Envoy's ratelimit service: gRPC, <c>/json</c> and <c>/rlconfig</c>, with a configuration that is watched for changes.</summary>
internal sealed partial class EnvoyFront : IFront, IAsyncDisposable
{
    private readonly EnvoyOptions _options = new();
    private EnvoyConfigSource? _source;

    public IReadOnlyList<OptionSection> Options => [new("Envoy", _options)];

    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (_options.Config is null)
        {
            return;
        }

        try
        {
            _source = await EnvoyConfigSource.OpenAsync(_options, null, cancellationToken).ConfigureAwait(false);
        }
        catch (EnvoyConfigException e)
        {
            throw new ServerStartException([Errors.OfFile(_options.Config, e.Faults)], e);
        }
        catch (IOException e)
        {
            throw new ServerStartException([Errors.FirstLine(e)], e);
        }
    }

    public void AddServices(IServiceCollection services)
    {
        HttpJson.AddTo(services, EnvoyJson.Default);
        services.AddSingleton(_options).AddSingleton<EnvoyWarnings>().AddSingleton<EnvoyRules>().AddSingleton<EnvoyAnswers>().AddSingleton<EnvoyEndpoint>().AddSingleton<EnvoyGrpc>();
        if (_source is not null)
        {
            services.AddSingleton(_source).AddSingleton<EnvoyMeter>().AddSingleton<EnvoyService>();
        }
    }

    public void MapEndpoints(IEndpointRouteBuilder routes)
    {
        var services = routes.ServiceProvider;
        var endpoint = services.GetRequiredService<EnvoyEndpoint>();
        var group = routes.MapGroup("").WithTags("Envoy");
        group.MapPost("/json", endpoint.DecideAsync).AsApi("envoyDecide").Asks(checksRules: true)
            .Takes<EnvoyBodies.EnvoyRequest>().Gives<EnvoyBodies.EnvoyResponse>(200, 429).Fails(404, 503);
        group.MapMethods("/rlconfig", ApiRoutes.Reading, endpoint.Show).AsApi("envoyShow")
            .WithMetadata(new ProducesResponseTypeMetadata(200, typeof(string), ["text/plain"])).Fails(404).RequireAuthorization(TokenPolicies.Read);

        // Envoy's own service accepts every method on this path, and some of its clients rely on it.
        routes.Map("/json", endpoint.DecideAsync).AsApi("envoyDecideByAnyMethod").Asks(checksRules: true).ExcludeFromDescription();
        routes.MapGrpc<EnvoyGrpc>(checksRules: true, EnvoyGrpc.MaxMessageBytes);

        // The name is common, so a route of an application that hosts this API comes first.
        routes.MapHealthChecks("/healthcheck", new() { ResponseWriter = WriteHealthAsync }).WithOrder(1).ExcludeFromDescription();
        if (_source is not null)
        {
            var log = services.GetRequiredService<ILoggerFactory>().CreateLogger("Throttle.Envoy");
            Warn(log);
            _source.Reported += (error, message) =>
            {
                FileNews.Write(log, error, message);
                if (error is null)
                {
                    Warn(log);
                }
            };
        }
    }

    public void Describe(Banner banner)
    {
        if (_source?.Current is { } config)
        {
            banner.Say(string.Create(
                CultureInfo.InvariantCulture, $"Envoy's ratelimit service, by {_options.Config}, watched: domains {config.DomainCount}, limits {config.LimitCount}."));
            banner.Try($"curl -i {banner.Address}/json -d '{EnvoySample.For(config)}'");
        }
    }

    public async Task<string?> ReloadAsync(CancellationToken cancellationToken)
    {
        if (_source is null)
        {
            return null;
        }

        await _source.CheckAsync(cancellationToken).ConfigureAwait(false);
        var state = _source.LastError is null ? "was read" : "has faults or is missing";
        var config = _source.Current;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"The configuration of Envoy's ratelimit service '{_options.Config}' {state}; {config.DomainCount} domains with {config.LimitCount} limits are in force.");
    }

    public ValueTask DisposeAsync() => _source?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static Task WriteHealthAsync(HttpContext context, HealthReport report) =>
        Results.Text(report.Status == HealthStatus.Unhealthy ? "NOT_SERVING" : "OK").ExecuteAsync(context);

    [LoggerMessage(3, LogLevel.Warning, "{Warning}")]
    private static partial void LogWarning(ILogger log, EnvoyFault warning);

    private void Warn(ILogger log)
    {
        foreach (var warning in _source!.Current.Warnings)
        {
            LogWarning(log, warning);
        }
    }
}
