using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Time;
using Throttle.Server.Audit;
using Throttle.Server.Http;
using Throttle.Server.Redis;

namespace Throttle.Server.Throttlecrab;

/// <summary><c>POST /throttle</c>, and the decisions for both protocols of throttlecrab.</summary>
internal sealed class ThrottlecrabLimits(IInlineLimits limits)
{
    private readonly RateCache _rates = new();

    /// <summary>Takes permits with throttlecrab's protocol</summary>
    /// <remarks>
    /// The limit comes with the request. The status is 200 whether the request is allowed or not. The keys are those of the command THROTTLE of
    /// the Redis protocol.
    /// </remarks>
    public async Task<Ok<ThrottlecrabBodies.ThrottleResponse>> HandleAsync(Body<ThrottlecrabBodies.ThrottleRequest> body, CancellationToken cancellationToken)
    {
        var answer = await AskAsync(body.Value, cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(new ThrottlecrabBodies.ThrottleResponse(answer.Allowed, answer.Limit, answer.Remaining, answer.ResetAfter, answer.RetryAfter));
    }

    /// <summary>Takes permits. The numbers must be within their ranges.</summary>
    /// <exception cref="ApiProblemException">The key is too long, or the bucket would need too long to refill.</exception>
    /// <exception cref="FailureException">The bucket did not answer.</exception>
    public async ValueTask<CrabAnswer> AskAsync(ThrottlecrabBodies.ThrottleRequest request, CancellationToken cancellationToken)
    {
        KeyLength.Check(request.Key, "key");
        var numbers = _rates.Get(request.MaxBurst, request.CountPerPeriod, request.Period * Ticks.PerSecond);
        if (!numbers.IsExact)
        {
            throw new ApiProblemException(ApiProblem.InvalidField("max_burst", $"{request.MaxBurst}", "a smaller burst or a higher rate; this one takes over 14,000 years to refill"));
        }

        var call = new InlineCall(RateCommands.Space, request.Key, numbers.Limit, request.Quantity);
        if (!limits.TryAsk(call, out var decision))
        {
            var answer = await limits.AskAsync(call, cancellationToken).ConfigureAwait(false);
            decision = answer.OrThrow();
        }

        return CrabAnswer.Of(numbers, decision);
    }
}
