using System.Text;
using System.Text.Json.Nodes;

namespace Throttle.Tests.Server.Http;

/// <summary>docs/routes.md lists the routes of the server's OpenAPI description, for readers who run no server.</summary>
public sealed class RouteReferenceTests
{
    private const string Head = """
        # HTTP routes

        This page is generated from the server's `/openapi/v1.json`, which also describes each field and response.
        [HTTP](http.md) teaches the common calls.

        """;

    [Fact]
    public async Task Page_ListsEveryRouteWithItsFields()
    {
        await using var node = await TestNode.StartAsync();
        var api = JsonNode.Parse(await node.Client.GetStringAsync("/openapi/v1.json"))!;
        var operations = api["paths"]!.AsObject()
            .OrderBy(path => path.Key, StringComparer.Ordinal)
            .SelectMany(path => path.Value!.AsObject().Select(method => method.Value!));
        var subjects = operations
            .GroupBy(operation => (string)operation["tags"]![0]!, StringComparer.Ordinal)
            .OrderBy(subject => subject.Key, StringComparer.OrdinalIgnoreCase);

        var page = new StringBuilder(Head);
        foreach (var subject in subjects)
        {
            page.Append($"\n## {subject.Key}\n\n");
            page.AppendJoin("", subject.Select(Describe));
        }

        Document.Expect("docs/routes.md", page.ToString(), "It differs from the OpenAPI description.");
    }

    private static string Describe(JsonNode operation)
    {
        var method = operation.GetPropertyName().ToUpperInvariant();
        var path = operation.Parent!.GetPropertyName();
        var parameters = operation["parameters"]?.AsArray() ?? [];
        var query = parameters.Where(parameter => (string?)parameter!["in"] is "query").Select(parameter => (string)parameter!["name"]!);
        var body = operation["requestBody"]?["content"]?[0]?["schema"];
        return $"- **`{method} {path}`** {operation["summary"]}.\n{List("Query", query)}{List("Body", FieldsOf(body))}";
    }

    private static IEnumerable<string> FieldsOf(JsonNode? schema)
    {
        if (schema?["$ref"] is { } reference)
        {
            var name = reference.ToString().Split('/')[^1];
            return FieldsOf(schema.Root["components"]!["schemas"]![name]);
        }

        if (schema?["oneOf"] is JsonArray forms)
        {
            return forms.SelectMany(FieldsOf);
        }

        var fields = schema?["properties"]?.AsObject() ?? [];
        return fields.Select(field => field.Key);
    }

    private static string List(string label, IEnumerable<string> names)
    {
        var list = string.Join(", ", names.Select(name => $"`{name}`"));
        return list.Length == 0 ? "" : $"  - {label}: {list}\n";
    }
}
