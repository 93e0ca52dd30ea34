using Grpc.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Throttle.Server.Grpc.Protocol;
using ServingStatus = Throttle.Server.Grpc.Protocol.HealthCheckResponse.Types.ServingStatus;

namespace Throttle.Server.Grpc;

/// <summary>gRPC's standard health service. It answers for the whole server, whose name is empty, as <c>/health/ready</c> does.</summary>
internal sealed class GrpcHealth(HealthCheckService checks, IHostApplicationLifetime lifetime) : Health.HealthBase
{
    private const string WholeServer = "";

    // Probes for Envoy's ratelimit service ask by this name.
    private const string EnvoysName = "ratelimit";

    // This is how soon a watch learns of a change. It learns of a stop at once.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public override async Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context)
    {
        var status = await StatusOfAsync(request.Service, context).ConfigureAwait(false);
        return status != ServingStatus.ServiceUnknown
            ? new() { Status = status }
            : throw new RpcException(new(StatusCode.NotFound, "Services have no health of their own; leave the name empty to ask for the whole server."));
    }

    /// <inheritdoc/>
    public override async Task<HealthListResponse> List(HealthListRequest request, ServerCallContext context) => new()
    {
        Statuses = { [WholeServer] = new() { Status = await StatusOfAsync(WholeServer, context).ConfigureAwait(false) } },
    };

    /// <inheritdoc/>
    /// <remarks>The watch ends when the server begins to stop, so that the server need not wait for it.</remarks>
    public override async Task Watch(HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        for (ServingStatus? sent = null; !context.CancellationToken.IsCancellationRequested;)
        {
            // This comes before the check, so that the last status that is sent is the one of a server that stops.
            var isLast = lifetime.ApplicationStopping.IsCancellationRequested;
            var status = await StatusOfAsync(request.Service, context).ConfigureAwait(false);
            if (status != sent)
            {
                await responseStream.WriteAsync(new() { Status = status }, context.CancellationToken).ConfigureAwait(false);
                sent = status;
            }

            if (isLast)
            {
                return;
            }

            await Task.Delay(Pause, TimeProvider.System, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<ServingStatus> StatusOfAsync(string service, ServerCallContext context) =>
        service is not (WholeServer or EnvoysName) ? ServingStatus.ServiceUnknown
        : (await checks.CheckHealthAsync(context.CancellationToken).ConfigureAwait(false)).Status == HealthStatus.Unhealthy ? ServingStatus.NotServing
        : ServingStatus.Serving;
}
