using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Throttle.Core.Failures;
using Throttle.Core.Idempotency;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Runs a call once for each idempotency key, and gives its repeats the first answer. It serves the calls whose id no bucket remembers.</summary>
/// <param name="options">Has the clock.</param>
/// <param name="cluster">The answers of all servers; null outside a cluster.</param>
internal sealed class AnswerReplay(ThrottleApiOptions options, IAnswerStore? cluster = null)
{
    private readonly AnswerTable _edits = new(isForEdits: true);
    private readonly AnswerTable _others = new(isForEdits: false);

    private long Now => options.Clock.GetUtcNow().UtcTicks;

    /// <summary>Runs a call, unless it is a repeat.</summary>
    /// <param name="context">The request, with or without a key.</param>
    /// <param name="content">The body of the request.</param>
    /// <param name="isEdit">Whether the caller has shown more than the right to ask.</param>
    /// <param name="run">Makes the call, and returns the answer to keep; null if a repeat should run again.</param>
    /// <returns>The first answer if the call is a repeat; null if it ran.</returns>
    /// <exception cref="ApiProblemException">The key belongs to another request, or the first call still runs.</exception>
    public async Task<byte[]?> RunAsync(HttpContext context, byte[] content, bool isEdit, Func<Task<byte[]?>> run)
    {
        if (context.ReadId() is not { } id)
        {
            await run().ConfigureAwait(false);
            return null;
        }

        context.NoteId(id);
        var (call, own) = (CallOf(context, id, content), isEdit ? _edits : _others);
        if ((cluster is null ? own.Begin(call) : await cluster.BeginAsync(call, isEdit).ConfigureAwait(false)) is { } earlier)
        {
            return Replay(context, call, earlier);
        }

        try
        {
            call = await run().ConfigureAwait(false) is { } answer ? call with { Answer = answer, At = Now } : call;
            return null;
        }
        finally
        {
            await EndAsync(cluster, own, call, isEdit).ConfigureAwait(false);
        }
    }

    /// <summary>Removes a customer from the answers to edits in this process.</summary>
    public void Erase(CustomerKeys customer) => _edits.Erase(customer);

    private static async Task EndAsync(IAnswerStore? shared, AnswerTable own, StoredAnswer call, bool isEdit)
    {
        if (shared is null)
        {
            own.End(call);
            return;
        }

        try
        {
            await shared.EndAsync(call, isEdit).ConfigureAwait(false);
        }
        catch (FailureException)
        {
            // The failure is in the log. The caller gets the result of the call itself, and then needs no repeat.
        }
    }

    private static byte[] Replay(HttpContext context, StoredAnswer call, StoredAnswer earlier)
    {
        if (earlier.Content != call.Content)
        {
            throw new ApiProblemException(
                new ApiProblem(422, "id-reused", "An earlier request had this id and another content; use a new id for each request.") { Field = IdempotencyKey.Header });
        }

        // Clients of gRPC retry only UNAVAILABLE.
        var answer = earlier.Answer ?? throw new ApiProblemException(
            new ApiProblem(GrpcAnswer.IsCall(context.Request.ContentType) ? 503 : 409, "id-in-progress", "The first request with this id still runs; try again later.")
            {
                RetryAfterTicks = Failure.RetryAfter.Ticks,
            });
        context.MarkRepeated(true);
        return answer;
    }

    private static Guid HashOf(string text) => new(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));

    /// <summary>The name includes the caller, so that nobody gets the answer of another token, or takes its keys.</summary>
    private StoredAnswer CallOf(HttpContext context, string id, byte[] content)
    {
        var request = context.Request;
        var caller = context.CallerName() is { } name ? $"name {name}" : $"header {request.Headers.Authorization}";
        return new(
            HashOf($"{caller}\n{request.Method} {request.Path}\n{id}"),
            HashOf($"{request.QueryString}\n{Convert.ToHexString(SHA256.HashData(content))}"),
            Now);
    }
}
