using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Throttle.Server.Applications;

/// <summary>Routes of an application whose endpoints are built from other services.</summary>
internal sealed class OverlayRoutes(IEndpointRouteBuilder routes, IServiceProvider services) : IEndpointRouteBuilder
{
    public IServiceProvider ServiceProvider => services;

    public ICollection<EndpointDataSource> DataSources => routes.DataSources;

    public IApplicationBuilder CreateApplicationBuilder() => routes.CreateApplicationBuilder();
}
