using Grpc.Core;
using Throttle.Server.Gubernator.Protocol;
using Throttle.Server.Http;
using Status = Throttle.Server.Gubernator.Protocol.Status;

namespace Throttle.Server.Gubernator;

/// <summary>gubernator's gRPC service. It answers as its HTTP API does.</summary>
internal sealed class GubernatorGrpc(GubernatorEndpoint limits, GubernatorHealthEndpoint health) : V1.V1Base
{
    /// <inheritdoc/>
    [ChecksScope]
    public override async Task<GetRateLimitsResp> GetRateLimits(GetRateLimitsReq request, ServerCallContext context)
    {
        RateLimitJson.CheckRoom(request.Requests.Count - 1);
        var items = new List<RateLimitRequest>(request.Requests.Count);
        foreach (var item in request.Requests)
        {
            items.Add(new(
                item.Name, item.UniqueKey, item.Hits, item.Limit, item.Duration, (RateLimitAlgorithm)item.Algorithm, (RateLimitBehaviors)item.Behavior, item.Burst));
        }

        var response = new GetRateLimitsResp();
        foreach (var answer in await limits.AnswerAsync(context.GetHttpContext(), items, context.CancellationToken).ConfigureAwait(false))
        {
            response.Responses.Add(new RateLimitResp
            {
                Status = answer.IsOver ? Status.OverLimit : Status.UnderLimit,
                Limit = answer.Limit,
                Remaining = answer.Remaining,
                ResetTime = answer.ResetTime,
                Error = answer.Error,
            });
        }

        return response;
    }

    /// <inheritdoc/>
    public override Task<HealthCheckResp> HealthCheck(HealthCheckReq request, ServerCallContext context)
    {
        var answer = health.Health(context.GetHttpContext()).Value!;
        return Task.FromResult(new HealthCheckResp
        {
            Status = answer.Status,
            Message = answer.Message,
            PeerCount = answer.PeerCount,
            AdvertiseAddress = answer.AdvertiseAddress,
        });
    }

    /// <inheritdoc/>
    public override Task<LiveCheckResp> LiveCheck(LiveCheckReq request, ServerCallContext context) => Task.FromResult(new LiveCheckResp());
}
