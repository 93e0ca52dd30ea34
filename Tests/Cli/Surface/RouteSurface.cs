using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server;

namespace Throttle.Tests.Cli.Surface;

/// <summary>Lists the endpoints of a server, hidden ones and gRPC included, and the parameters and fields in its OpenAPI document.</summary>
internal static class RouteSurface
{
    private static readonly SchemaLines Input = new(isInput: true);
    private static readonly SchemaLines Output = new(isInput: false);

    public static async Task<IEnumerable<string>> ReadAsync(ThrottleServer server)
    {
        using var client = new HttpClient();
        var document = JsonNode.Parse(await client.GetStringAsync($"{server.Addresses[0]}/openapi/v1.json"))!;
        return
        [
            .. from endpoint in server.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
               let path = endpoint.RoutePattern.RawText
               where IsPromised(path)
               from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["ANY"]
               select $"{path} {method}",
            .. from path in Fields(document["paths"])
               from operation in Fields(path.Value)
               from line in Describe($"{path.Key} {operation.Key.ToUpperInvariant()}", operation.Value!)
               select line,
            .. Output.Of("Problem", document["components"]!["schemas"]!["Problem"]),
        ];
    }

    // The console's own files and session change with its page, and the gRPC library maps catch-all routes by itself.
    private static bool IsPromised(string path) =>
        !path.TrimEnd('/').StartsWith("/console/", StringComparison.Ordinal) && !path.Contains("{unimplemented", StringComparison.Ordinal);

    private static List<string> Describe(string route, JsonNode operation)
    {
        List<string> lines = [route, $"{route} operation {operation["operationId"]}", .. Describe($"{route} request", operation["requestBody"], Input)];
        foreach (var parameter in (operation["parameters"]?.AsArray() ?? []).Where(parameter => $"{parameter!["in"]}" != "path"))
        {
            lines.Add($"{route} {parameter!["in"]} {parameter["name"]}");
            if ((bool?)parameter["required"] == true)
            {
                lines.Add($"{route} requires {parameter["name"]}");
            }
        }

        foreach (var (status, answer) in Fields(operation["responses"]))
        {
            lines.AddRange(Describe($"{route} {status}", answer, Output).DefaultIfEmpty($"{route} {status}"));
            lines.AddRange(Fields(answer!["headers"]).Select(header => $"{route} {status} header {header.Key}"));
        }

        return lines;
    }

    private static IEnumerable<string> Describe(string path, JsonNode? body, SchemaLines schemas) =>
        Fields(body?["content"]).SelectMany(content => schemas.Of($"{path} {content.Key.Split('/')[^1]}", content.Value!["schema"]));

    private static JsonObject Fields(JsonNode? node) => node?.AsObject() ?? [];
}
