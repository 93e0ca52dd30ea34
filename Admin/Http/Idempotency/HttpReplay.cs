using System.IO.Compression;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary>Puts an <see cref="AnswerReplay"/> around an HTTP endpoint. It is the default for every endpoint that changes something.</summary>
internal sealed class HttpReplay(AnswerReplay replay, bool isEdit, RequestDelegate next)
{
    // Ten answers must fit into one record of any store.
    private const int MaxStoredBytes = 24 * 1024;

    /// <summary>Adds the replay to an endpoint with another method than GET, if the endpoint needs it.</summary>
    public static void AddTo(EndpointBuilder endpoint)
    {
        // Readers change nothing, and regions send totals, which count only once.
        var policy = endpoint.Metadata.OfType<IAuthorizeData>().LastOrDefault()?.Policy;
        var hasOwn = endpoint.Metadata.Any(item => item is OwnIdempotencyAttribute
            || (item is IAcceptsMetadata { RequestType: { } body } && body.IsDefined(typeof(OwnIdempotencyAttribute), inherit: false)));
        if (policy is not (TokenPolicies.Read or TokenPolicies.Peers) && !hasOwn)
        {
            var wrapper = new HttpReplay(endpoint.ApplicationServices.GetRequiredService<AnswerReplay>(), policy is not null, endpoint.RequestDelegate!);
            endpoint.RequestDelegate = wrapper.HandleAsync;
        }
    }

    private Task HandleAsync(HttpContext context) => context.Request.Headers.ContainsKey(IdempotencyKey.Header) ? AnswerOnceAsync(context) : next(context);

    private async Task AnswerOnceAsync(HttpContext context)
    {
        var content = await RequestBody.ReadBytesAsync(context, isEdit ? ApiLimits.MaxRulesBodyBytes : ApiLimits.MaxBodyBytes).ConfigureAwait(false);
        await SocketThreads.LeaveAsync();
        var response = context.Response;

        // Headers of the host's middleware, such as cookies, belong to one request, and must not reach the store.
        var foreign = response.Headers.Keys.ToHashSet(StringComparer.OrdinalIgnoreCase);
        byte[] body = [];
        var stored = await replay.RunAsync(context, content, isEdit, async () =>
        {
            body = await CaptureAsync(context, content).ConfigureAwait(false);

            // A refusal in Envoy's protocol has counted the hits, too.
            if (response.StatusCode is >= 400 and not 429)
            {
                return null;
            }

            var whole = Pack(response, foreign, body);
            return !isEdit || whole.Length <= MaxStoredBytes ? whole : Pack(response, foreign, []);
        }).ConfigureAwait(false);
        body = stored is null ? body : Unpack(stored, response);
        if (response.StatusCode != StatusCodes.Status204NoContent)
        {
            response.ContentLength = body.Length;
            await response.Body.WriteAsync(body, context.RequestAborted).ConfigureAwait(false);
        }
    }

    /// <summary>Runs the endpoint, and returns the body of its answer. It runs to its end even if the caller leaves, because that caller will repeat it.</summary>
    private async Task<byte[]> CaptureAsync(HttpContext context, byte[] content)
    {
        var (connection, aborted) = (context.Features.GetRequiredFeature<IHttpResponseBodyFeature>(), context.RequestAborted);
        await using var body = new MemoryStream();
        var capture = new StreamResponseBodyFeature(body);
        context.Features.Set<IHttpResponseBodyFeature>(capture);
        (context.Request.Body, context.RequestAborted) = (new MemoryStream(content), CancellationToken.None);
        try
        {
            await next(context).ConfigureAwait(false);
            await capture.CompleteAsync().ConfigureAwait(false);
            return body.ToArray();
        }
        finally
        {
            context.Features.Set(connection);
            context.RequestAborted = aborted;
        }
    }

    private static byte[] Pack(HttpResponse response, HashSet<string> foreign, byte[] body)
    {
        var headers = response.Headers.Where(header => !foreign.Contains(header.Key)).ToList();
        using var packed = new MemoryStream();
        using (var writer = new BinaryWriter(new DeflateStream(packed, CompressionLevel.Optimal)))
        {
            writer.Write(response.StatusCode);
            writer.Write(headers.Count);
            foreach (var (name, value) in headers)
            {
                writer.Write(name);
                writer.Write(value.ToString());
            }

            writer.Write(body.Length);
            writer.Write(body);
        }

        return packed.ToArray();
    }

    /// <summary>Sets the status and the headers of a stored answer, and returns its body.</summary>
    private static byte[] Unpack(byte[] packed, HttpResponse response)
    {
        using var reader = new BinaryReader(new DeflateStream(new MemoryStream(packed), CompressionMode.Decompress));
        response.StatusCode = reader.ReadInt32();
        for (var count = reader.ReadInt32(); count > 0; count--)
        {
            response.Headers[reader.ReadString()] = reader.ReadString();
        }

        return reader.ReadBytes(reader.ReadInt32());
    }
}
