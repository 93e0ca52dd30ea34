using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Throttle.Samples.LlmGateway;

/// <summary>A client's request, checked and ready for the model server.</summary>
/// <param name="Body">The JSON to send; null for a GET.</param>
/// <param name="Estimate">A token for each four bytes of the question, and as many as the answers may have.</param>
/// <param name="HidesUsage">Whether only the gateway asked for the usage of a stream.</param>
internal sealed partial record ModelCall(string? Body, TokenUsage Estimate, bool HidesUsage)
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
    public static async Task<ModelCall> ReadAsync(HttpRequest request)
    {
        if (HttpMethods.IsGet(request.Method))
        {
            return new(null, new(0, 0), HidesUsage: false);
        }

        using var reader = new StreamReader(request.Body);
        var text = await reader.ReadToEndAsync(request.HttpContext.RequestAborted);
        try
        {
            // Of two equal names, the gateway and the model server could each believe another one.
            var body = JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject
                ?? throw new BadHttpRequestException("The body is not a JSON object.");
            if (FlagOf(body, "background"))
            {
                throw new BadHttpRequestException("background is not supported, because its answer has no usage.");
            }

            var isChatStream = FlagOf(body, "stream") && request.Path.StartsWithSegments(Chat, StringComparison.OrdinalIgnoreCase);
            var hidesUsage = isChatStream && AskForUsage(body);
            return new(body.ToJsonString(FewEscapes), EstimateOf(body, text), hidesUsage);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new BadHttpRequestException($"The body is not valid: {e.Message}", e);
        }
    }

    /// <summary>A chat stream reports its usage only on request. Returns false if the client has asked for it already.</summary>
    private static bool AskForUsage(JsonObject body)
    {
        body["stream_options"] ??= new JsonObject();
        var options = body["stream_options"] as JsonObject ?? throw new BadHttpRequestException("stream_options must be an object.");
        var wasAsked = FlagOf(options, "include_usage");
        options["include_usage"] = true;
        return !wasAsked;
    }

    private static TokenUsage EstimateOf(JsonObject body, string text)
    {
        var uncounted = Base64File().Matches(text).Sum(file => Math.Max(0, file.Groups[1].Length - MaxFileBytes));
        var input = (Encoding.UTF8.GetByteCount(text) - uncounted) / BytesPerToken;
        var longest = OutputLimits.Max(name => NumberOf(body, name, 0, MaxOutput)) ?? DefaultOutput;
        var choices = NumberOf(body, "n", 1, MaxChoices) ?? 1;
        return new(Math.Min(input, MaxInput), longest * choices);
    }

    [GeneratedRegex("""(?:;base64,|"data": ?")([A-Za-z0-9+/\\]+)""")]
    private static partial Regex Base64File();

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
