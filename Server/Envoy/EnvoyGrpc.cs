using Google.Protobuf.Reflection;
using Grpc.Core;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Grpc;
using Throttle.Server.Http;

namespace Throttle.Server.Envoy;

/// <summary>Envoy's gRPC service. It answers as <c>/json</c> does.</summary>
[BindServiceMethod(typeof(EnvoyGrpc), nameof(BindService))]
internal sealed class EnvoyGrpc(EnvoyAnswers answers) : RateLimitService.RateLimitServiceBase
{
    /// <summary>The largest message. A long header of an end user can be in every descriptor, and must not make the call fail.</summary>
    public const int MaxMessageBytes = 15 * 1024 * 1024;

    /// <summary>Describes the service for gRPC reflection.</summary>
    public static ServiceDescriptor Descriptor => RateLimitService.Descriptor;

    public static void BindService(ServiceBinderBase binder, RateLimitService.RateLimitServiceBase? service) => RateLimitService.BindService(new RawTextBinder(binder), service);

    /// <inheritdoc/>
    [ChecksScope]
    public override async Task<RateLimitResponse> ShouldRateLimit(RateLimitRequest request, ServerCallContext context)
    {
        var (http, asked) = (context.GetHttpContext(), EnvoyMessages.Read(request));
        if (asked.GivesBack)
        {
            await http.RequireAsync(TokenPolicies.Refund).ConfigureAwait(false);
        }

        return EnvoyMessages.Write(await answers.AnswerAsync(http, asked, context.CancellationToken).ConfigureAwait(false));
    }
}
