using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>
/// Completes the OpenAPI document, <c>/openapi/v1.json</c>. The framework derives the document from the endpoints, their types and their
/// comments. This class adds information that these cannot express.
/// </summary>
internal static class ApiDescription
{
    private const string Problem = nameof(Problem);
    private const string Token = "token";
    private const JsonSchemaType Scalar = JsonSchemaType.String | JsonSchemaType.Number;

    public static void AddThrottleDescription(this IServiceCollection services) => services.AddOpenApi("v1", options =>
    {
        // Users generate clients from the document, and not every generator reads the framework's default, 3.2.
        options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
        options.ShouldInclude = endpoint => !HttpMethods.IsHead(endpoint.HttpMethod ?? "");
        options.CreateSchemaReferenceId = type => type.Type == typeof(ApiProblem) ? Problem : OpenApiOptions.CreateDefaultSchemaReferenceId(type);
        var comments = new AdminComments();
        options.AddSchemaTransformer(comments).AddOperationTransformer(comments);
        options.AddSchemaTransformer((schema, context, _) => Done(() => Complete(schema, context)));
        options.AddOperationTransformer(CompleteAsync);
        options.AddOperationTransformer((operation, context, _) => Done(() => EventSchemas.Add(operation, context.Document!)));
        options.AddDocumentTransformer((document, _, _) => Done(() => Complete(document)));
    });

    private static Task Done(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    /// <summary>Describes values that have several forms in JSON, and marks optional members.</summary>
    private static void Complete(OpenApiSchema schema, OpenApiSchemaTransformerContext context)
    {
        foreach (var property in context.JsonTypeInfo.Properties.Where(property => property.AttributeProvider?.IsDefined(typeof(JsonIgnoreAttribute), inherit: false) == true))
        {
            schema.Required?.Remove(property.Name);
        }

        schema.Deprecated = context.JsonPropertyInfo?.AttributeProvider?.IsDefined(typeof(ObsoleteAttribute), inherit: false) == true;
        var type = Nullable.GetUnderlyingType(context.JsonTypeInfo.Type) ?? context.JsonTypeInfo.Type;
        if (type == typeof(TimeSpan) || type == typeof(DateTimeOffset))
        {
            (schema.Type, schema.Format, schema.Default) = (Scalar, null, null);
        }
        else if (type == typeof(long) && schema.Type is null)
        {
            (schema.Type, schema.Format) = (JsonSchemaType.Integer, "int64");
            if (context.JsonPropertyInfo?.AttributeProvider?.GetCustomAttributes(typeof(RangeAttribute), inherit: false) is [RangeAttribute range])
            {
                (schema.Minimum, schema.Maximum) = ($"{TypedJson.Whole(range.Minimum)}", $"{TypedJson.Whole(range.Maximum)}");
            }
        }
        else if (type == typeof(Bodies.GivenAttributes) && schema.Type != (Scalar | JsonSchemaType.Boolean))
        {
            // For optional attributes, the framework passes the schema of their values here, too. That one must stay a scalar.
            (schema.Type, schema.MaxProperties) = (JsonSchemaType.Object, ApiLimits.MaxAttributes);
            schema.AdditionalProperties = new OpenApiSchema { Type = Scalar | JsonSchemaType.Boolean };
        }
    }

    private static async Task CompleteAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var (metadata, document) = (context.Description.ActionDescriptor.EndpointMetadata, context.Document!);

        // "*/*" accepts any content type. The types before it are the intended ones.
        operation.RequestBody?.Content?.Remove("*/*");
        if (metadata.OfType<IAuthorizeData>().LastOrDefault()?.Policy is { } policy)
        {
            AddToken(operation, policy, document);
        }

        foreach (var header in metadata.OfType<AnswerHeader>())
        {
            AddHeader(operation, header);
        }

        foreach (var parameter in metadata.OfType<QueryParameter>())
        {
            (operation.Parameters ??= []).Add(new OpenApiParameter
            {
                Name = parameter.Name,
                In = ParameterLocation.Query,
                Description = parameter.Description,
                Schema = new OpenApiSchema { Type = JsonSchemaType.String },
            });
        }

        AddIdempotency(operation, context.Description);
        if (operation.OperationId is AcquireEndpoint.Name)
        {
            AddBatch(operation, document);
        }

        Type[] answers = [.. metadata.OfType<IProducesResponseTypeMetadata>()
            .Where(answer => answer.StatusCode == StatusCodes.Status200OK).Select(answer => answer.Type).OfType<Type>().Distinct()];
        if (answers.Length > 1)
        {
            JsonOf(operation.Responses!["200"].Content).Schema = await OneOfAsync(answers, context, cancellationToken).ConfigureAwait(false);
        }
    }

    private static OpenApiMediaType JsonOf(IDictionary<string, IOpenApiMediaType>? content) => (OpenApiMediaType)content!["application/json"];

    /// <summary>Describes an answer with several possible types. The framework describes only the last of them.</summary>
    private static async Task<OpenApiSchema> OneOfAsync(Type[] types, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var schema = new OpenApiSchema { OneOf = [] };
        foreach (var type in types)
        {
            context.Document!.AddComponent(type.Name, await context.GetOrCreateSchemaAsync(type, null, cancellationToken).ConfigureAwait(false));
            schema.OneOf.Add(new OpenApiSchemaReference(type.Name, context.Document));
        }

        return schema;
    }

    private static void AddIdempotency(OpenApiOperation operation, Microsoft.AspNetCore.Mvc.ApiExplorer.ApiDescription endpoint)
    {
        var policy = endpoint.ActionDescriptor.EndpointMetadata.OfType<IAuthorizeData>().LastOrDefault()?.Policy;
        if (HttpMethods.IsGet(endpoint.HttpMethod ?? "") || policy is TokenPolicies.Read or TokenPolicies.Peers)
        {
            return;
        }

        (operation.Parameters ??= []).Add(new OpenApiParameter
        {
            Name = IdempotencyKey.Header,
            In = ParameterLocation.Header,
            Description = "An id of 1 to 200 characters. A repeat of the request with the same id changes nothing more.",
            Schema = new OpenApiSchema { Type = JsonSchemaType.String },
        });
        AddHeader(operation, new(IdempotencyKey.ReplayedHeader, "true if an earlier request had the effect; otherwise missing.", [200, 201, 202]));
    }

    private static void AddToken(OpenApiOperation operation, string policy, OpenApiDocument document)
    {
        var scheme = new OpenApiSecuritySchemeReference(policy is TokenPolicies.Peers ? policy : Token, document);
        operation.Security = [new OpenApiSecurityRequirement { [scheme] = [] }];
        operation.Responses!["401"] = OfProblem(policy is TokenPolicies.Peers ? "The peer token is missing or wrong." : $"The token is missing or wrong. The request needs one with the scope {policy}.", document);
        operation.Responses["403"] = OfProblem("The token lacks the scope, or is for other rules. Or the server has no tokens, and the request does not come from the server's machine.", document);
    }

    private static OpenApiResponse OfProblem(string description, OpenApiDocument document) => new()
    {
        Description = description,
        Content = new Dictionary<string, IOpenApiMediaType>(StringComparer.Ordinal)
        {
            [ProblemJson.ContentType] = new OpenApiMediaType { Schema = new OpenApiSchemaReference(Problem, document) },
        },
    };

    private static void AddHeader(OpenApiOperation operation, AnswerHeader header)
    {
        foreach (var status in header.Statuses)
        {
            if (operation.Responses?.GetValueOrDefault($"{status}") is OpenApiResponse response)
            {
                response.Headers ??= new Dictionary<string, IOpenApiHeader>(StringComparer.OrdinalIgnoreCase);
                response.Headers[header.Name] = new OpenApiHeader { Description = header.Description, Schema = new OpenApiSchema { Type = JsonSchemaType.String } };
            }
        }
    }

    /// <summary>Describes requests and answers that can be a single object or an array.</summary>
    private static void AddBatch(OpenApiOperation operation, OpenApiDocument document)
    {
        var request = JsonOf(operation.RequestBody!.Content);
        var answer = JsonOf(operation.Responses!["200"].Content);
        var faulty = new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Required = new HashSet<string>(StringComparer.Ordinal) { "error" },
            Properties = new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal) { ["error"] = new OpenApiSchemaReference(Problem, document) },
        };
        request.Schema = OneOrMany(request.Schema!, request.Schema!);
        answer.Schema = OneOrMany(answer.Schema!, new OpenApiSchema { OneOf = [answer.Schema!, faulty] });
    }

    private static OpenApiSchema OneOrMany(IOpenApiSchema one, IOpenApiSchema item) =>
        new() { OneOf = [one, new OpenApiSchema { Type = JsonSchemaType.Array, Items = item, MaxItems = ApiLimits.MaxBatch }] };

    private static void Complete(OpenApiDocument document)
    {
        document.Info = new OpenApiInfo
        {
            Title = "Throttle",
            Version = "v1",
            Description = "Decides whether a request may proceed now. Times are decimal seconds, exact to 100 ns.",
        };
        var components = document.Components ??= new OpenApiComponents();
        components.Schemas ??= new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal);
        components.Schemas[nameof(Bodies.Rule)] =
            OpenApiModelFactory.Parse<OpenApiSchema>(RuleFields.Schema().ToJsonString(), OpenApiSpecVersion.OpenApi3_1, document, out _)!;
        components.Schemas[nameof(Bodies.Override)] =
            OpenApiModelFactory.Parse<OpenApiSchema>(OverrideFields.Schema().ToJsonString(), OpenApiSpecVersion.OpenApi3_1, document, out _)!;
        if (components.Schemas.TryGetValue(nameof(Bodies.RuleSet), out var set) && set.Properties?["rules"] is OpenApiSchema rules)
        {
            rules.Items = new OpenApiSchemaReference(nameof(Bodies.Rule), document);
        }

        components.SecuritySchemes = new Dictionary<string, IOpenApiSecurityScheme>(StringComparer.Ordinal)
        {
            [Token] = OfToken("The token of --admin-token, the one that the server printed at its start, or a token of --tokens. A server without tokens that listens only on loopback addresses needs none. Operations that change nothing also accept the token as the password of HTTP Basic."),
            [TokenPolicies.Peers] = OfToken("The token of --peer-token, which is the same in all regions."),
        };
    }

    private static OpenApiSecurityScheme OfToken(string description) => new() { Type = SecuritySchemeType.Http, Scheme = "bearer", Description = description };
}
