using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core.Buckets;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Server.Access;
using Throttle.Server.Http;

namespace Throttle.Server.Gubernator;

/// <summary><c>GetRateLimits</c>: gubernator's request for permits, decided by Throttle's buckets.</summary>
internal sealed class GubernatorEndpoint(IInlineLimits limits, ThrottleApiOptions options)
{
    private long Now => options.Clock.GetUtcNow().UtcTicks;

    /// <summary>Takes permits with gubernator's protocol</summary>
    /// <remarks>
    /// The limits come with the request. The status is also 200 if an item is over its limit. A fault of one item is reported in its
    /// answer. The keys of this endpoint are separate from those of rules.
    /// </remarks>
    [ChecksScope]
    public async Task<Ok<GubernatorBodies.GetRateLimitsAnswer>> HandleAsync(HttpContext context, CancellationToken cancellationToken)
    {
        var items = await RequestBody.ReadJsonAsync(context, RateLimitJson.Read).ConfigureAwait(false);
        return TypedResults.Ok(new GubernatorBodies.GetRateLimitsAnswer(await AnswerAsync(context, items, cancellationToken).ConfigureAwait(false)));
    }

    /// <summary>Answers the items of a request, in order.</summary>
    public async Task<RateLimitAnswer[]> AnswerAsync(HttpContext context, List<RateLimitRequest> items, CancellationToken cancellationToken)
    {
        if (items.Count == 0 || items.Exists(item => !item.GivesBack || item.Hits > 0))
        {
            context.RequireAsk();
        }

        var refusal = items.Exists(item => item.GivesBack) ? await RefusalToGiveBackAsync(context).ConfigureAwait(false) : null;
        var plans = items.ConvertAll(item => refusal is not null && item.GivesBack
            ? RateLimitPlan.Failed(item, refusal)
            : RateLimitPlan.Of(item, Now));
        var asked = plans.FindAll(plan => plan.Answer is null);
        var said = asked.Count == 0
            ? []
            : await limits.AskEachAsync([.. asked.Select(plan => plan.Call)], cancellationToken).ConfigureAwait(false);
        return Answers(plans, said, Now);
    }

    /// <summary>
    /// Returns the reason why the caller may not give permits back; null if it may. Otherwise anybody could refill the bucket of another user.
    /// </summary>
    private static async Task<string?> RefusalToGiveBackAsync(HttpContext context)
    {
        var caller = await context.AuthenticateAsync(TokenPolicies.Refund).ConfigureAwait(false);
        var reason = caller.Failure?.Message
            ?? (caller.Principal?.Identity is CallerIdentity { Token: { IsLimited: true } token } ? $"The token '{token.Name}' is only for some rules." : null);
        return reason is null ? null : $"negative hits and RESET_REMAINING give permits back: {reason}";
    }

    private static RateLimitAnswer[] Answers(List<RateLimitPlan> plans, Answer<LimiterDecision>[] said, long now)
    {
        var answers = new RateLimitAnswer[plans.Count];
        for (int i = 0, next = 0; i < answers.Length; i++)
        {
            answers[i] = plans[i].Answer ?? plans[i].From(said[next++], now);
        }

        return answers;
    }
}
