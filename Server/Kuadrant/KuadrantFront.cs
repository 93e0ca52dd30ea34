using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Envoy;
using Throttle.Server.Grpc;
using Throttle.Server.Hosting;

namespace Throttle.Server.Kuadrant;

/// <summary>Kuadrant's gRPC service, which Throttle's rules answer.</summary>
internal sealed class KuadrantFront : IFront
{
    public void AddServices(IServiceCollection services) => services.AddSingleton<KuadrantGrpc>();

    public void MapEndpoints(IEndpointRouteBuilder routes) => routes.MapGrpc<KuadrantGrpc>(checksRules: true, EnvoyGrpc.MaxMessageBytes);
}
