using System.Globalization;
using System.Text.Json.Nodes;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Hosting.Configuration;

/// <summary>Translates the spellings of .NET to those of rule files: <c>OnError</c>, <c>TOKEN_BUCKET</c>, <c>00:01:00</c>.</summary>
/// <remarks>The fields come from the schema of rules. Unknown text stays as it is, so that its fault quotes it.</remarks>
internal static class FieldSpelling
{
    private static readonly ILookup<string, JsonObject> Schemas = ObjectsIn(RuleFields.Schema())
        .SelectMany(schema => schema["properties"] as JsonObject ?? [])
        .SelectMany(field => FormsOf(field.Value!.AsObject()), (field, form) => (field.Key, Form: form))
        .ToLookup(field => field.Key, field => field.Form, StringComparer.Ordinal);

    private static readonly Dictionary<string, string> Names = Schemas.ToDictionary(field => Fold(field.Key), field => field.Key, StringComparer.Ordinal);
    private static readonly ILookup<string, string> Words = Schemas
        .SelectMany(field => field.SelectMany(WordsOf).Distinct(StringComparer.Ordinal), (field, word) => (field.Key, Word: word))
        .ToLookup(field => field.Key, field => field.Word, StringComparer.Ordinal);

    private static readonly HashSet<string> Timed =
    [
        .. Algorithms.All.SelectMany(algorithm => algorithm.Describe()).Concat(RuleFields.Describe())
            .Where(field => field.Type is "duration" or "rate").Select(field => field.Name.Split('.')[^1]),
    ];

    public static string NameOf(string key) => Names.GetValueOrDefault(Fold(key), key);

    public static string ValueOf(string field, string text) =>
        Timed.Contains(field) ? WithDuration(text) : Words[field].FirstOrDefault(word => Fold(word) == Fold(text), text);

    /// <summary>Rewrites a <see cref="TimeSpan"/>, also as the period of a rate. It needs seconds, because .NET reads <c>5</c> as five days.</summary>
    private static string WithDuration(string text)
    {
        var start = text.IndexOf('/', StringComparison.Ordinal) + 1;
        return text.AsSpan().Count(':') == 2 && TimeSpan.TryParseExact(text.AsSpan(start), "c", CultureInfo.InvariantCulture, out var time) && time >= TimeSpan.Zero
            ? text[..start] + Durations.Format(time.Ticks)
            : text;
    }

    private static string Fold(string text) => text.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal).ToLowerInvariant();

    private static IEnumerable<JsonObject> ObjectsIn(JsonNode? node) => node switch
    {
        JsonObject map => map.SelectMany(entry => ObjectsIn(entry.Value)).Prepend(map),
        JsonArray list => list.SelectMany(ObjectsIn),
        _ => [],
    };

    private static IEnumerable<JsonObject> FormsOf(JsonObject schema) => (schema["oneOf"] as JsonArray)?.OfType<JsonObject>() ?? [schema];

    private static IEnumerable<string> WordsOf(JsonObject schema) => schema["enum"] is JsonArray words ? words.Select(word => $"{word}")
        : schema["const"] is { } only ? [$"{only}"]
        : $"{schema["type"]}" == "boolean" ? ["true", "false"]
        : [];
}
