using System.Text.Json.Nodes;

namespace Throttle.Tests.Cli.Surface;

/// <summary>Turns a JSON Schema into one line for each fact. Lines name a field by its path, so the types behind it may be renamed.</summary>
/// <param name="isInput">Whether the product reads the JSON. Input may gain types, and has bounds and required fields.</param>
internal sealed class SchemaLines(bool isInput)
{
    private static readonly (string Keyword, string Words)[] Bounds =
    [
        ("minimum", "at least"), ("maximum", "at most"), ("minLength", "length at least"), ("maxLength", "length at most"),
        ("minItems", "items at least"), ("maxItems", "items at most"), ("maxProperties", "fields at most"),
    ];

    public IEnumerable<string> Of(string path, JsonNode? node)
    {
        if (node is not JsonObject schema)
        {
            return [];
        }

        if (schema["$ref"]?.ToString().Split('/')[^1] is { } name)
        {
            // These three occur in many routes, and are listed once.
            return name is "Problem" or "Rule" or "Override" ? [$"{path}: {name}"] : Of(path, schema.Root["components"]!["schemas"]![name]);
        }

        // The same goes for the fields of an algorithm.
        return schema["properties"]?["algorithm"]?["const"] is { } algorithm
            ? [$"{path}: {algorithm}", .. Describe($"{algorithm}", schema)]
            : Describe(path, schema);
    }

    private static IEnumerable<JsonNode> Items(JsonNode? node) => node is JsonArray items ? items.OfType<JsonNode>() : node is null ? [] : [node];

    private IEnumerable<string> Describe(string path, JsonObject schema)
    {
        var types = Items(schema["type"]).Select(type => $"{type}").Order(StringComparer.Ordinal).ToList();
        var choices = Items(schema["oneOf"] ?? schema["anyOf"] ?? schema["allOf"]).ToList();
        List<string> lines =
        [
            .. types.Count == 0 ? [path] : isInput ? types.Select(type => $"{path}: {type}") : [$"{path}: {string.Join(" or ", types)}"],
            .. Items(schema["enum"] ?? schema["const"]).Select(value => $"{path} = {value}"),
            .. (schema["properties"]?.AsObject() ?? []).SelectMany(field => Of($"{path}.{field.Key}", field.Value)),
            .. Of($"{path}[]", schema["items"]),
            .. Of($"{path}.*", schema["additionalProperties"]),
            .. choices.SelectMany(choice => Of(path, choice)),
        ];
        if (isInput)
        {
            lines.AddRange(Items(schema["required"]).Select(field => $"{path}: object requires {field}"));
            lines.AddRange(Bounds.Where(bound => schema.ContainsKey(bound.Keyword)).Select(bound => $"{path} {bound.Words} {schema[bound.Keyword]}"));
        }

        // One of several forms of an object may require a field that the other forms do without.
        return choices.Count(choice => choice["properties"] is not null) > 1
            ? lines.Where(line => !line.StartsWith($"{path}: object requires ", StringComparison.Ordinal))
            : lines;
    }
}
