using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Throttle.Core;

namespace Throttle.Server.Http;

/// <summary>The id of a call over HTTP or gRPC. The header is that of the IETF draft "The Idempotency-Key HTTP Header Field".</summary>
internal static class IdempotencyKey
{
    public const string Header = "Idempotency-Key";

    /// <summary>The header of an answer to a repeated call.</summary>
    public const string ReplayedHeader = "Idempotent-Replayed";

    /// <summary>Returns the id in the header or in the request's own field; null if there is none.</summary>
    /// <exception cref="ApiProblemException">The header is invalid, or the two differ.</exception>
    public static string? ReadId(this HttpContext context, string? field = null)
    {
        if (!context.Request.Headers.TryGetValue(Header, out var values) || (values.Count == 1 && values[0] == field))
        {
            return field;
        }

        var id = Unquote(values.ToString());
        return values.Count > 1 || id.Length is 0 or > RequestId.MaxLength
            ? throw new ApiProblemException(ApiProblem.InvalidField(Header, $"'{values}'", $"one id of 1 to {RequestId.MaxLength} characters"))
            : field is null || field == id ? id
            : throw new ApiProblemException(ApiProblem.InvalidField("id", $"'{field}'", $"the id of the header {Header}, or only one of the two", "ids-differ"));
    }

    /// <summary>Returns the id of the request at an index of a batch.</summary>
    public static string OfItem(string id, int index) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{index}/{id}")));

    /// <summary>Notes the id with which the call can be repeated, for the answer to a failure.</summary>
    public static void NoteId(this HttpContext context, string? id) => context.Items[Header] = id;

    /// <summary>Returns the id of <see cref="NoteId"/>, or null.</summary>
    public static string? NotedId(this HttpContext context) => context.Items[Header] as string;

    /// <summary>Marks the answer if an earlier call had the effect.</summary>
    public static void MarkRepeated(this HttpContext context, bool isRepeated)
    {
        if (isRepeated)
        {
            context.Response.Headers[ReplayedHeader] = "true";
        }
    }

    /// <summary>The draft wants a quoted string, and most clients send a bare one.</summary>
    private static string Unquote(string value) => value is ['"', .. var inner, '"']
        ? inner.Replace("\\\"", "\"", StringComparison.Ordinal).Replace(@"\\", @"\", StringComparison.Ordinal)
        : value;
}
