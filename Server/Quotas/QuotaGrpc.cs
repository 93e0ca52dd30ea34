using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Throttle.Server.Access;
using Throttle.Server.Grpc;
using Throttle.Server.Http;
using Throttle.Server.Quotas.Protocol;

namespace Throttle.Server.Quotas;

/// <summary>Envoy's service for quotas: a proxy reports what it has let pass, and gets a number of requests that may pass.</summary>
[BindServiceMethod(typeof(QuotaGrpc), nameof(BindService))]
internal sealed class QuotaGrpc(QuotaAssigner assigner, IHostApplicationLifetime lifetime)
    : RateLimitQuotaService.RateLimitQuotaServiceBase
{
    /// <summary>The largest message. Envoy reports all its buckets in one.</summary>
    public const int MaxMessageBytes = 64 * 1024 * 1024;

    // Envoy announces each new bucket in a message of its own. Reading ahead lets one round answer many of them.
    private const int ReadAheadBytes = 16 * 1024;

    /// <summary>Describes the service for gRPC reflection.</summary>
    public static ServiceDescriptor Descriptor => RateLimitQuotaService.Descriptor;

    public static void BindService(ServiceBinderBase binder, RateLimitQuotaService.RateLimitQuotaServiceBase? service) => RateLimitQuotaService.BindService(new RawTextBinder(binder), service);

    /// <inheritdoc/>
    public override async Task StreamRateLimitQuotas(
        IAsyncStreamReader<RateLimitQuotaUsageReports> requestStream, IServerStreamWriter<RateLimitQuotaResponse> responseStream, ServerCallContext context)
    {
        var stream = new QuotaStream(context.GetHttpContext().User.Identity as CallerIdentity, assigner.Memory);
        assigner.Add(stream);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        var reading = ReadAsync(requestStream, stream, ended.Token);
        try
        {
            while (await stream.Outbox.ReadAsync(ended.Token).ConfigureAwait(false) is { } answer)
            {
                await responseStream.WriteAsync(answer, ended.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // The proxy opens its next stream to another server.
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await reading.ConfigureAwait(false);
            await assigner.RemoveAsync(stream).ConfigureAwait(false);
        }
    }

    private async Task ReadAsync(IAsyncStreamReader<RateLimitQuotaUsageReports> reports, QuotaStream stream, CancellationToken cancellationToken)
    {
        try
        {
            var (answering, ahead) = (Task.CompletedTask, 0);
            while (await reports.MoveNext(cancellationToken).ConfigureAwait(false))
            {
                var message = reports.Current;
                stream.Domain = stream.Domain.Length == 0 ? message.Domain : stream.Domain;
                if (stream.Domain.Length == 0 && message.BucketQuotaUsages.Count > 0)
                {
                    throw new ApiProblemException(new ApiProblem(400, "missing-field", "domain is empty or missing; use the domain of the limits.") { Field = "domain" });
                }

                ahead += 1 + message.CalculateSize();
                answering = assigner.ReportAsync(stream, message);
                if (ahead > ReadAheadBytes || answering.IsCompleted)
                {
                    await answering.ConfigureAwait(false);
                    ahead = 0;
                }
            }

            await answering.ConfigureAwait(false);
            stream.Outbox.End();
        }
        catch (Exception e)
        {
            // The other half of the stream answers with the error.
            stream.Outbox.End(e);
        }
    }
}
