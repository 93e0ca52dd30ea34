using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.Server.Grpc;
using Throttle.AspNetCore.Requests;
using Throttle.Server.Hosting;

namespace Throttle.Server.Remote;

/// <summary>Throttle's own gRPC service, for .NET applications with a remote throttle and for every other language.</summary>
internal sealed class RemoteFront : IFront
{
    public void AddServices(IServiceCollection services) => services
        .AddSingleton<MiddlewareAttributes>()
        .AddSingleton<RemoteRequests>()
        .AddSingleton<RemoteAnswers>()
        .AddSingleton<RemoteGrpc>()
        .TryAddSingleton<SetupLog>();

    public void MapEndpoints(IEndpointRouteBuilder routes) => routes.MapGrpc<RemoteGrpc>(checksRules: true);
}
