using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Budgets;
using Throttle.Server.Grpc;
using Throttle.Server.Hosting;

namespace Throttle.Server.Quotas;

/// <summary>Envoy's service for quotas, which Throttle's rules answer.</summary>
internal sealed class QuotaFront : IFront
{
    public void AddServices(IServiceCollection services) => services.AddSingleton<QuotaRounds>().AddSingleton<QuotaAssigner>().AddSingleton<QuotaGrpc>();

    public void MapEndpoints(IEndpointRouteBuilder routes) =>
        routes.MapGrpc<QuotaGrpc>(checksRules: true, MemoryBudget.FitTable(QuotaGrpc.MaxMessageBytes, bytesEach: 4));
}
