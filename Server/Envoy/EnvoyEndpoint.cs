using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Server.Http;

namespace Throttle.Server.Envoy;

/// <summary><c>/json</c> and <c>/rlconfig</c> of Envoy's ratelimit service.</summary>
/// <param name="answers">Answers the requests.</param>
/// <param name="source">The configuration; null for none.</param>
internal sealed class EnvoyEndpoint(EnvoyAnswers answers, EnvoyConfigSource? source = null)
{
    /// <summary>Decides a request as Envoy's ratelimit service does</summary>
    /// <remarks>
    /// Answers 200 if all descriptors are within their limits, and 429 if the request is over its limits. Any other method works, too.
    /// Throttle's own rules answer every domain that --envoy-config does not have. Answers 503 if a bucket did not answer.
    /// </remarks>
    [ChecksScope]
    public async Task<Results<JsonHttpResult<EnvoyBodies.EnvoyResponse>, ChallengeHttpResult>> DecideAsync(HttpContext context, CancellationToken cancellationToken)
    {
        // Giving hits back needs a token. Otherwise anybody could reset the count of another user.
        var request = await RequestBody.ReadJsonAsync(context, EnvoyRequestJson.Read).ConfigureAwait(false);
        if (request.GivesBack && !await context.MayAsync(TokenPolicies.Refund).ConfigureAwait(false))
        {
            return TypedResults.Challenge(null, [TokenPolicies.Refund]);
        }

        var answer = await answers.AnswerAsync(context, request, cancellationToken).ConfigureAwait(false);
        return TypedResults.Json(
            EnvoyBodies.EnvoyResponse.Of(answer),
            contentType: "application/json",
            statusCode: answer.Verdict.IsOver ? StatusCodes.Status429TooManyRequests : StatusCodes.Status200OK);
    }

    /// <summary>Shows the limits of the active Envoy configuration</summary>
    /// <remarks>The answer has one line for each limit. Answers 404 on a node without --envoy-config.</remarks>
    public ContentHttpResult Show() => source is null
        ? throw new ApiProblemException(404, "no-envoy-config", "No configuration of Envoy's ratelimit service is loaded; start the node with --envoy-config and a file or a folder.")
        : TypedResults.Text(source.Current.Dump());
}
