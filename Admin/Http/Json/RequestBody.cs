using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace Throttle.Server.Http;

/// <summary>Reads complete request bodies of a limited size, and parses them.</summary>
internal static class RequestBody
{
    internal delegate T Parser<out T>(ReadOnlySpan<byte> utf8);

    /// <summary>Reads the body and parses it as JSON. It accepts any content type, because a plain <c>curl -d</c> sends that of a form.</summary>
    public static ValueTask<T> ReadJsonAsync<T>(HttpContext context, Parser<T> parse, int maxBytes = ApiLimits.MaxBodyBytes) =>
        ReadAsync(context, maxBytes, utf8 => ParseJson(utf8, parse));

    /// <summary>Reads the body as JSON into a type that the serializer knows.</summary>
    /// <exception cref="ApiProblemException">The body does not have this type. The problem names the field, the value and the allowed
    /// values.</exception>
    public static ValueTask<T> ReadJsonAsync<T>(HttpContext context)
        where T : notnull
    {
        var json = context.RequestServices.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
        return ReadJsonAsync(context, utf8 => TypedJson.Read(utf8, (JsonTypeInfo<T>)json.GetTypeInfo(typeof(T))));
    }

    /// <summary>Reads the body without parsing it, at most <paramref name="maxBytes"/>.</summary>
    public static ValueTask<byte[]> ReadBytesAsync(HttpContext context, int maxBytes)
    {
        CheckSize(context.Request, maxBytes);
        return ReadAllAsync(context, maxBytes, bytes => bytes.ToArray());
    }

    /// <summary>Reads the body, at most <paramref name="maxBytes"/>, and parses it.</summary>
    public static ValueTask<T> ReadAsync<T>(HttpContext context, int maxBytes, Parser<T> parse)
    {
        CheckSize(context.Request, maxBytes);
        CheckCharset(context.Request);
        return ReadAllAsync(context, maxBytes, parse);
    }

    private static async ValueTask<T> ReadAllAsync<T>(HttpContext context, int maxBytes, Parser<T> parse)
    {
        var reader = context.Request.BodyReader;
        var room = context.Request.ContentLength is null ? context.Features.Get<IBodyRoom>() : null;
        while (true)
        {
            var result = await reader.ReadAsync(context.RequestAborted).ConfigureAwait(false);
            if (result.Buffer.Length > maxBytes)
            {
                reader.AdvanceTo(result.Buffer.End);
                throw TooLarge(maxBytes);
            }

            if (room?.Reserve(result.Buffer.Length) is { } refusal)
            {
                reader.AdvanceTo(result.Buffer.End);
                throw new ApiProblemException(refusal);
            }

            if (result.IsCompleted)
            {
                return ParseAndAdvance(reader, result.Buffer, parse);
            }

            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }
    }

    private static T ParseAndAdvance<T>(PipeReader reader, ReadOnlySequence<byte> buffer, Parser<T> parse)
    {
        var length = (int)buffer.Length;
        var whole = buffer.IsSingleSegment ? null : ArrayPool<byte>.Shared.Rent(length);
        try
        {
            if (whole is null)
            {
                return parse(buffer.FirstSpan);
            }

            buffer.CopyTo(whole);
            return parse(whole.AsSpan(0, length));
        }
        finally
        {
            reader.AdvanceTo(buffer.End);
            if (whole is not null)
            {
                ArrayPool<byte>.Shared.Return(whole);
            }
        }
    }

    /// <summary>Parses a body as JSON.</summary>
    /// <exception cref="ApiProblemException">The body is not JSON, is not valid Unicode, or is refused by the parser.</exception>
    internal static T ParseJson<T>(ReadOnlySpan<byte> utf8, Parser<T> parse)
    {
        var text = utf8.StartsWith(Encoding.UTF8.Preamble) ? utf8[Encoding.UTF8.Preamble.Length..] : utf8;
        if (text.IsEmpty)
        {
            throw new ApiProblemException(400, "empty-body", "The body is empty; send a JSON object.");
        }

        try
        {
            return parse(text);
        }
        catch (JsonException e)
        {
            throw NotJson(e);
        }
        catch (InvalidOperationException e) when (e.Source?.StartsWith("System.Text.Json", StringComparison.Ordinal) == true)
        {
            // The reader throws this for text that is not valid Unicode, such as half a surrogate pair.
            throw new ApiProblemException(400, "not-unicode", "The body contains text that is not valid Unicode; send UTF-8.");
        }
    }

    private static ApiProblemException NotJson(JsonException e)
    {
        var reason = e.Message;
        var tail = reason.LastIndexOf(" LineNumber:", StringComparison.Ordinal);
        var at = string.Create(
            CultureInfo.InvariantCulture, $"line {(e.LineNumber ?? 0) + 1}, byte {(e.BytePositionInLine ?? 0) + 1}");
        return new ApiProblemException(400, "not-json", $"The body is not JSON: {at}: {(tail < 0 ? reason : reason[..tail])}");
    }

    private static void CheckSize(HttpRequest request, int maxBytes)
    {
        if (request.ContentLength > maxBytes)
        {
            throw TooLarge(maxBytes);
        }

        if (request.Headers.ContentEncoding.Count > 0)
        {
            throw new ApiProblemException(
                415,
                "unsupported-encoding",
                $"Content-Encoding is '{ApiProblem.Shorten(request.Headers.ContentEncoding.ToString())}'; send the body without an encoding.");
        }
    }

    private static void CheckCharset(HttpRequest request)
    {
        if (MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            && type.Charset is { Length: > 0 } charset
            && !charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase)
            && !charset.Equals("\"utf-8\"", StringComparison.OrdinalIgnoreCase))
        {
            throw new ApiProblemException(
                415, "unsupported-charset", $"The body's charset is '{ApiProblem.Shorten(charset.ToString())}'; send UTF-8.");
        }
    }

    private static ApiProblemException TooLarge(int maxBytes) => new(new ApiProblem(
        413, "body-too-large", string.Create(CultureInfo.InvariantCulture, $"The body is too large; use at most {maxBytes} bytes."))
    {
        Allowed = string.Create(CultureInfo.InvariantCulture, $"at most {maxBytes} bytes"),
    });
}
