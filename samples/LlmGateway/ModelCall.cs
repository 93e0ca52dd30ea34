using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Throttle.Samples.LlmGateway;

/// <summary>A client's request, checked and ready for the model server.</summary>
/// <param name="Path">The path of the API.</param>
/// <param name="Body">The JSON to send; null for a GET.</param>
/// <param name="Estimate">A token for each four bytes of the question, and as many as the answers may have.</param>
/// <param name="HidesUsage">Whether only the gateway asked for the usage of a stream, so that the client does not expect that event.</param>
internal sealed partial record ModelCall(string Path, string? Body, TokenUsage Estimate, bool HidesUsage)
{
    public const string Chat = "/v1/chat/completions";
    public const int BytesPerToken = 4;

    // An image or a PDF has far fewer tokens than its bytes suggest.
    private const int MaxFileBytes = 2000 * BytesPerToken;

    // The estimate must fit into the bucket.
    private const int MaxInput = 200_000;
    private const int DefaultOutput = 1000;
    private const int MaxOutput = 100_000_000;
    private const int MaxChoices = 128;

    private static readonly string[] OutputLimits = ["max_tokens", "max_completion_tokens", "max_output_tokens"];

    // The default escapes could grow a body beyond the model server's limit.
    private static readonly JsonSerializerOptions FewEscapes = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Reads the body. The web server limits its size.</summary>
    /// <exception cref="BadHttpRequestException">The body is not a call whose tokens can be counted.</exception>
    public static async Task<ModelCall> ReadAsync(HttpRequest request, string path)
    {
        using var bytes = new MemoryStream();
        await request.Body.CopyToAsync(bytes, request.HttpContext.RequestAborted);
        try
        {
            // Of two equal names, the gateway and the model server could each believe another one.
            return JsonNode.Parse(bytes.ToArray(), documentOptions: new() { AllowDuplicateProperties = false }) is JsonObject body
                ? Of(path, body, bytes.Length - UncountedBytes(bytes))
                : throw new BadHttpRequestException("The body is not a JSON object.");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new BadHttpRequestException($"The body is not valid: {e.Message}", e);
        }
    }

    private static long UncountedBytes(MemoryStream body) =>
        Base64File().Matches(Encoding.UTF8.GetString(body.ToArray())).Sum(file => Math.Max(0, file.Groups[1].Length - MaxFileBytes));

    [GeneratedRegex("""(?:;base64,|"data": ?")([A-Za-z0-9+/\\]+)""")]
    private static partial Regex Base64File();

    private static ModelCall Of(string path, JsonObject body, long length)
    {
        if (FlagOf(body, "background"))
        {
            throw new BadHttpRequestException("background is not supported, because its answer has no usage.");
        }

        var longest = OutputLimits.Max(name => NumberOf(body, name, 0, MaxOutput)) ?? DefaultOutput;
        var output = longest * (NumberOf(body, "n", 1, MaxChoices) ?? 1);
        var hidesUsage = false;
        if (FlagOf(body, "stream") && path == Chat)
        {
            // A chat stream reports its usage only on request.
            var options = (body["stream_options"] ??= new JsonObject()) as JsonObject ?? throw new BadHttpRequestException("stream_options must be an object.");
            hidesUsage = !FlagOf(options, "include_usage");
            options["include_usage"] = true;
        }

        return new(path, body.ToJsonString(FewEscapes), new(Math.Min(length / BytesPerToken, MaxInput), output), hidesUsage);
    }

    private static long? NumberOf(JsonObject body, string name, int least, int most) => body[name] switch
    {
        null => null,
        JsonValue value when value.TryGetValue(out decimal number) && decimal.IsInteger(number) && number >= least && number <= most =>
            (long)number,
        _ => throw new BadHttpRequestException($"{name} must be a whole number from {least} to {most}."),
    };

    private static bool FlagOf(JsonObject body, string name) => body[name]?.GetValueKind() switch
    {
        null or JsonValueKind.False => false,
        JsonValueKind.True => true,
        _ => throw new BadHttpRequestException($"{name} must be true or false."),
    };
}
