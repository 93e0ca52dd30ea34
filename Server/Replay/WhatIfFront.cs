using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Hosting;

namespace Throttle.Server.Replay;

/// <summary><c>/v1/what-if</c>: shows what edited rules would have done to recorded traffic.</summary>
internal sealed class WhatIfFront : IFront
{
    public void AddServices(IServiceCollection services) => services.AddSingleton<WhatIfEndpoint>();

    public void MapEndpoints(IEndpointRouteBuilder routes) => WhatIfEndpoint.Map(routes);
}
