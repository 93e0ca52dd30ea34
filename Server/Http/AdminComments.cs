using System.Reflection;
using System.Xml.Linq;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Throttle.Server.Http;

/// <summary>
/// Puts the comments of the handlers and bodies in Throttle.Admin into the OpenAPI document. The framework skips them, because they are
/// internal to another assembly.
/// </summary>
internal sealed class AdminComments : IOpenApiOperationTransformer, IOpenApiSchemaTransformer
{
    // The framework's keys for a schema that it will replace with a reference, and for the description beside that reference.
    private const string SchemaId = "x-schema-id";
    private const string ReferenceDescription = "x-ref-description";

    private static readonly Lazy<ILookup<string, XElement>> Members = new(Read);

    public Task TransformAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var handler = context.Description.ActionDescriptor.EndpointMetadata.OfType<MethodInfo>().LastOrDefault();
        if (Find(handler) is not { } comment)
        {
            return Task.CompletedTask;
        }

        operation.Summary = TextOf(comment.Element("summary"));
        operation.Description = TextOf(comment.Element("remarks"));
        foreach (var described in comment.Elements("param"))
        {
            var name = described.Attribute("name")!.Value;
            if (operation.Parameters?.FirstOrDefault(parameter => parameter.Name == name) is { } found)
            {
                found.Description = TextOf(described);
            }
            else if (operation.RequestBody is { } body)
            {
                body.Description = TextOf(described);
            }
        }

        return Task.CompletedTask;
    }

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var ofType = SummaryOf(context.JsonTypeInfo.Type);
        var ofProperty = SummaryOf(context.JsonPropertyInfo?.AttributeProvider as MemberInfo);
        if (schema.Metadata is { } metadata && metadata.TryGetValue(SchemaId, out var id) && id is string { Length: > 0 })
        {
            schema.Description = ofType ?? schema.Description;
            if (ofProperty is not null)
            {
                metadata[ReferenceDescription] = ofProperty;
            }
        }
        else
        {
            schema.Description = ofProperty ?? ofType ?? schema.Description;
        }

        return Task.CompletedTask;
    }

    /// <summary>Reads the comments by the full names of their members. Of several overloads, the handler must come first.</summary>
    private static ILookup<string, XElement> Read()
    {
        using var file = typeof(AdminComments).Assembly.GetManifestResourceStream("Throttle.Admin.xml")!;
        var members = XDocument.Load(file, LoadOptions.PreserveWhitespace).Descendants("member");
        return members.ToLookup(member => member.Attribute("name")!.Value.Split(':', '(')[1], StringComparer.Ordinal);
    }

    private static XElement? Find(MemberInfo? member)
    {
        var name = member is Type type ? type.FullName : $"{member?.DeclaringType?.FullName}.{member?.Name}";
        return Members.Value[name!.Replace('+', '.')].FirstOrDefault();
    }

    private static string? SummaryOf(MemberInfo? member) => TextOf(Find(member)?.Element("summary"));

    private static string? TextOf(XElement? element)
    {
        if (element is null)
        {
            return null;
        }

        var text = string.Concat(element.Nodes().Select(MarkdownOf));
        return string.Join('\n', text.Trim().Split('\n', StringSplitOptions.TrimEntries));
    }

    private static string MarkdownOf(XNode node) => node switch
    {
        XText text => text.Value,
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement { IsEmpty: true, FirstAttribute: { } link } => link.Value.Split('(')[0].Split('.')[^1],
        XElement other => other.Value,
        _ => "",
    };
}
