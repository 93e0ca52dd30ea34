using System.Net.Mime;
using Microsoft.OpenApi;

namespace Throttle.Server.Http;

/// <summary>Describes streams of server-sent events. The framework writes only an <c>itemSchema</c>, which OpenAPI 3.1 lacks.</summary>
internal static class EventSchemas
{
    private const JsonSchemaType OptionalText = JsonSchemaType.Null | JsonSchemaType.String;

    /// <summary>Gives the answer a schema with the fields of <c>SseItem</c>, if it is such a stream.</summary>
    public static void Add(OpenApiOperation operation, OpenApiDocument document)
    {
        var contents = operation.Responses?.GetValueOrDefault("200")?.Content;
        if (contents is null || !contents.TryGetValue(MediaTypeNames.Text.EventStream, out var content))
        {
            return;
        }

        var stream = (OpenApiMediaType)content;
        var data = (OpenApiSchemaReference)stream.ItemSchema!.Properties!["data"];
        var name = $"SseItemOf{data.Reference.Id}";
        document.AddComponent(name, ItemOf(data));
        stream.Schema = new OpenApiSchemaReference(name, document);
    }

    private static OpenApiSchema ItemOf(IOpenApiSchema data) => new()
    {
        Type = JsonSchemaType.Object,
        Properties = new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal)
        {
            ["data"] = data,
            ["eventType"] = new OpenApiSchema { Type = OptionalText },
            ["eventId"] = new OpenApiSchema { Type = OptionalText },
            ["reconnectionInterval"] = new OpenApiSchema { Type = JsonSchemaType.Number | JsonSchemaType.String },
        },
    };
}
