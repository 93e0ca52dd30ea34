using System.IO.Compression;
using System.Text.Json;
using System.Text.RegularExpressions;
using Throttle.Core.Rules;

namespace Throttle.Core.Idempotency;

/// <summary>Removes a customer from the stored answers to edits.</summary>
internal static partial class AnswerErasure
{
    [GeneratedRegex("""("rule":"(?<rule>[^"]*)",)?"key":(?<key>"([^"\\]|\\.)*")""", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Keys { get; }

    /// <summary>
    /// Returns the call without its answer if that names the customer, and otherwise the same object. Its id stays in use, so that a late repeat
    /// is refused, and does not bring an override back.
    /// </summary>
    public static StoredAnswer Without(this StoredAnswer call, CustomerKeys customer) =>
        call.Answer is { Length: > 0 } answer && Names(answer, customer) ? call with { Content = Guid.Empty, Answer = [] } : call;

    // Only answers of the HTTP API repeat a key. They are deflated, and their bodies are JSON.
    private static bool Names(byte[] answer, CustomerKeys customer)
    {
        try
        {
            using var text = new StreamReader(new DeflateStream(new MemoryStream(answer), CompressionMode.Decompress));
            return Keys.Matches(text.ReadToEnd()).Any(match => customer.IsNamedBy(match.Groups["rule"].Value, JsonElement.Parse(match.Groups["key"].Value).GetString()));
        }
        catch (Exception e) when (e is InvalidDataException or JsonException)
        {
            return false;
        }
    }
}
