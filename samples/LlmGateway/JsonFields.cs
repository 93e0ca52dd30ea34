using System.Text.Json;

namespace Throttle.Samples.LlmGateway;

/// <summary>Reads a model server's JSON. A part that is missing, or has another type, is null or empty.</summary>
internal static class JsonFields
{
    public static JsonElement? Parse(string json)
    {
        try
        {
            // A client can make a model nest its tool calls deeper than the default allows.
            return json.AsSpan().TrimStart() is ['{', ..] ? JsonElement.Parse(json, new() { MaxDepth = int.MaxValue }) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public static JsonElement? Find(this JsonElement? parent, string name)
    {
        if (parent is not { ValueKind: JsonValueKind.Object } fields || !fields.TryGetProperty(name, out var found))
        {
            return null;
        }

        return found.ValueKind == JsonValueKind.Null ? null : found;
    }

    public static long? Number(this JsonElement? parent, string name)
    {
        if (parent.Find(name) is not { ValueKind: JsonValueKind.Number } value || !value.TryGetDecimal(out var count))
        {
            return null;
        }

        return count is >= 0 and <= int.MaxValue ? (long)count : null;
    }

    public static string Type(this JsonElement? parent) => $"{parent.Find("type")}";

    public static IEnumerable<JsonElement?> Items(this JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } items ? items.EnumerateArray().Cast<JsonElement?>() : [];
}
