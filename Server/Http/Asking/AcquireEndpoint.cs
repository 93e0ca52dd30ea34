using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary><c>POST /v1/acquire</c>: one request for permits, or a batch.</summary>
internal sealed class AcquireEndpoint(IThrottle throttle, IRules rules, WaitingRequests waiting)
{
    /// <summary>The name of the operation in the OpenAPI document.</summary>
    public const string Name = "acquire";

    private static readonly Action<Utf8JsonWriter, BatchAnswer[]> WriteBatch = WriteAnswers;

    /// <summary>Adds the endpoint to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        RequestDelegate acquire = ActivatorUtilities.CreateInstance<AcquireEndpoint>(routes.ServiceProvider).HandleAsync;
        routes.MapPost("/v1/acquire", context => RequestChecks.PassAsync(context, acquire)).ShortCircuit().WithMetadata(acquire.Method, new OwnIdempotencyAttribute())
            .AsApi(Name).Asks(checksRules: true)
            .Takes<Bodies.AcquireRequest>().Gives<Bodies.Answer>(200, 403, 429, 503).Fails(422).WithLimitHeaders(200, 429);
    }

    /// <summary>Asks for permits</summary>
    /// <remarks>
    /// Answers 200 if the request is allowed and 429 if it is refused, or 403 if a rule that blocks it says so. Answers 503 if a rule could not be asked and its on-error is deny.
    /// If an allowed answer has a delay above zero, wait that long before you proceed. An array of up to 1,000 requests gets an array of
    /// answers in the same order, with status 200. The answer to a faulty request is an object with the single field error. The answer is
    /// sent when the whole batch is decided; peeks come last. With rule, only this rule decides, whatever its conditions. With rule and
    /// key, the bucket with this key decides, and attributes are not needed.
    /// With id, or with the header Idempotency-Key, the request can be sent again without being charged again. In a batch, the header
    /// serves all requests without an id of their own.
    /// </remarks>
    public async Task HandleAsync(HttpContext context)
    {
        var (single, batch) = await RequestBody.ReadJsonAsync(context, AcquireJson.Read).ConfigureAwait(false);
        if (batch is null)
        {
            await AnswerOneAsync(context, WithId(single, context.ReadId(single.Request.Id?.Text))).ConfigureAwait(false);
        }
        else
        {
            // No variable refers to the decisions while the client receives them, so that the garbage collector can take them.
            await JsonBody.WriteAsync(
                context, StatusCodes.Status200OK, await DecideEachAsync(context, batch).ConfigureAwait(false), WriteBatch).ConfigureAwait(false);
        }
    }

    private async Task AnswerOneAsync(HttpContext context, BatchItem asked)
    {
        KeyLength.Check(rules.Current, asked.Request.Attributes, "");
        context.CheckRules(rules.Current, asked.Request);
        var decision = await AskOneAsync(asked, "", context.RequestAborted).ConfigureAwait(false);
        RateLimitFields.Set(context.Response.Headers, decision);
        context.MarkRepeated(decision.IsRepeated);
        await JsonBody.WriteAsync(context, ApiProblem.StatusOf(decision), (decision, asked.Request.Id, asked.IsPeek), DecisionJson.WriteAnswer).ConfigureAwait(false);
    }

    /// <summary>Gives a request an id, unless it has one.</summary>
    private static BatchItem WithId(in BatchItem asked, string? id) =>
        id is null || asked.Request.Id is not null ? asked : asked with { Request = asked.Request with { Id = new(id) } };

    private ValueTask<Decision> AskOneAsync(in BatchItem asked, string path, CancellationToken cancellationToken) => Misuse.CatchAsync<Decision>(
        asked.IsPeek ? throttle.PeekAsync : waiting.ReserveAsync, asked.Request, path, cancellationToken);

    /// <summary>Decides all requests of a batch, and returns the answers in order. A faulty request gets its fault as the answer. Peeks come last.</summary>
    private async Task<BatchAnswer[]> DecideEachAsync(HttpContext context, List<BatchItem> batch)
    {
        CheckWork(batch.Count, rules.Current.CommonRules);
        var answers = new BatchAnswer[batch.Count];
        var places = new List<int>();
        var id = context.ReadId();
        for (var i = 0; i < answers.Length; i++)
        {
            answers[i] = new BatchAnswer(null, batch[i].Problem ?? ProblemOf(context, batch[i].Request, PathOf(i)));
            if (answers[i].Problem is null && !batch[i].IsPeek)
            {
                batch[i] = WithId(batch[i], id is null ? null : IdempotencyKey.OfItem(id, i));
                places.Add(i);
            }
        }

        while (places.Count > 0)
        {
            places = await AskAsync(batch, places, answers, context.RequestAborted).ConfigureAwait(false);
        }

        context.MarkRepeated(
            Array.Exists(answers, answer => answer.Decision is { IsRepeated: true }) && !Array.Exists(answers, answer => answer.Decision is { IsAllowed: true, IsRepeated: false }));
        await PeekAsync(batch, answers, context.RequestAborted).ConfigureAwait(false);
        return answers;
    }

    /// <summary>Refuses a batch if its requests need more comparisons with rules than one call may cost.</summary>
    internal static void CheckWork(int requests, int commonRules)
    {
        var most = ApiLimits.MaxComparisons / Math.Max(1, commonRules);
        if (requests > most)
        {
            throw new ApiProblemException(new ApiProblem(
                413,
                "batch-too-large",
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The batch has {requests} requests, and each must be compared with {commonRules} rules; use 0 to {most} requests."))
            {
                Allowed = string.Create(CultureInfo.InvariantCulture, $"0 to {most}"),
            });
        }
    }

    /// <summary>Asks for the requests at these indexes. If some of them fail, no permits are taken, and the others must be asked for again.</summary>
    /// <returns>The indexes to ask for again.</returns>
    private async Task<List<int>> AskAsync(
        List<BatchItem> batch, List<int> places, BatchAnswer[] answers, CancellationToken cancellationToken)
    {
        try
        {
            var requests = places.ConvertAll(i => batch[i].Request);
            var decisions = await waiting.ReserveEachAsync(requests, cancellationToken).ConfigureAwait(false);
            for (var i = 0; i < places.Count; i++)
            {
                answers[places[i]] = new BatchAnswer(decisions[i], null, batch[places[i]].Request.Id);
            }

            return [];
        }
        catch (InvalidRequestsException e)
        {
            foreach (var fault in e.Faults)
            {
                var place = places[fault.Index];
                answers[place] = new BatchAnswer(null, Misuse.ProblemOf(fault.Error, PathOf(place)));
            }

            return places.FindAll(i => answers[i].Problem is null);
        }
    }

    private async Task PeekAsync(List<BatchItem> batch, BatchAnswer[] answers, CancellationToken cancellationToken)
    {
        for (var i = 0; i < answers.Length; i++)
        {
            if (batch[i].IsPeek && answers[i].Problem is null)
            {
                try
                {
                    answers[i] = new BatchAnswer(await AskOneAsync(batch[i], PathOf(i), cancellationToken).ConfigureAwait(false), null, IsPeek: true);
                }
                catch (ApiProblemException e)
                {
                    answers[i] = new BatchAnswer(null, e.Problem);
                }
            }
        }
    }

    private static string PathOf(int place) => string.Create(CultureInfo.InvariantCulture, $"[{place}].");

    private ApiProblem? ProblemOf(HttpContext context, ThrottleRequest request, string path)
    {
        try
        {
            KeyLength.Check(rules.Current, request.Attributes, path);
            context.CheckRules(rules.Current, request);
            return null;
        }
        catch (ApiProblemException e)
        {
            return e.Problem;
        }
    }

    private static void WriteAnswers(Utf8JsonWriter writer, BatchAnswer[] answers)
    {
        writer.WriteStartArray();
        foreach (var answer in answers)
        {
            if (answer.Decision is { } decision)
            {
                DecisionJson.WriteAnswer(writer, (decision, answer.Id, answer.IsPeek));
            }
            else
            {
                writer.WriteStartObject();
                writer.WritePropertyName("error"u8);
                ProblemJson.Write(writer, answer.Problem!);
                writer.WriteEndObject();
            }
        }

        writer.WriteEndArray();
    }

    /// <summary>A decision or a problem.</summary>
    private readonly record struct BatchAnswer(Decision? Decision, ApiProblem? Problem, RequestId? Id = null, bool IsPeek = false);
}
