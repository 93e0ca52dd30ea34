using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Throttle.Server.Applications;

/// <summary>Builds the endpoints at the start, so that a closed console is logged before its first request.</summary>
internal sealed class ConsoleStart(IServiceProvider services, IHostApplicationLifetime lifetime) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        // The web server starts after this service, and only then knows the routes.
        lifetime.ApplicationStarted.Register(() => _ = services.GetService<EndpointDataSource>()?.Endpoints);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
