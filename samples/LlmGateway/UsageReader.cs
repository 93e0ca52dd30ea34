using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Throttle.Samples.LlmGateway;

/// <summary>Collects the usage of an answer, or of its events. Counts are cumulative, so a later one replaces an earlier one.</summary>
internal sealed class UsageReader(TokenUsage estimate)
{
    // A client can make a model nest its tool calls deeper than the default allows.
    private static readonly JsonSerializerOptions Json =
        new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, MaxDepth = int.MaxValue };

    // The fields of a delta that hold the model's output, or lead to it.
    private static readonly string[] OutputFields =
    [
        "content", "text", "refusal", "thinking", "reasoning", "reasoning_content", "audio", "transcript",
        "partial_json", "tool_calls", "function", "function_call", "arguments",
    ];

    private readonly JsonObject _report = [];
    private long _unreportedBytes;

    /// <summary>Whether the model server has reported an error, or could not be reached.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Whether the output has ended for now, so that the usage may come next.</summary>
    public bool ExpectsUsage { get; private set; }

    /// <summary>The reported tokens, and an estimate of the output that came since. A call that fails before it starts is free.</summary>
    public TokenUsage Total()
    {
        var output = (UsageReport.OutputOf(_report) ?? 0) + (_unreportedBytes / ModelCall.BytesPerToken);
        var input = UsageReport.InputOf(_report) ?? (HasFailed && output == 0 ? 0 : estimate.Input);
        var extra = UsageReport.ExtraOf(_report);
        return new(input + extra.Input, output + extra.Output);
    }

    /// <summary>Reads an answer that is no stream. If it is a success without usage, the estimate stands.</summary>
    public void ReadAnswer(string json)
    {
        ReadEvent(json);
        if (!HasFailed && UsageReport.OutputOf(_report) is null)
        {
            _unreportedBytes = estimate.Output * ModelCall.BytesPerToken;
        }
    }

    /// <returns>Whether it is the chunk of a chat stream that carries only usage.</returns>
    public bool ReadEvent(string json)
    {
        if (Parse(json) is not { } next)
        {
            return false;
        }

        var choices = next.Choices ?? [];
        var bytes = OutputBytes(next.Delta) + choices.Sum(choice => OutputBytes(choice.Delta));
        if (bytes > 0)
        {
            _unreportedBytes += Math.Max(bytes, ModelCall.BytesPerToken);
            ExpectsUsage = false;
        }

        HasFailed |= next.Type is "error" or "response.failed" || next.Error is not null;
        ExpectsUsage |= next.Type == "content_block_stop"
            || next.Type?.EndsWith(".done", StringComparison.Ordinal) == true
            || choices.Any(choice => choice.FinishReason is not null);

        // Anthropic starts a stream with a message whose output has only begun. The Responses API ends one with the whole response.
        var first = UsageIn(next.Message);
        first?.Remove("output_tokens");
        var usage = next.Usage ?? UsageIn(next.Response) ?? first ?? [];
        foreach (var (name, count) in usage.Where(field => field.Value is not null))
        {
            _report[name] = count!.DeepClone();
        }

        if (UsageReport.OutputOf(usage) > 0)
        {
            _unreportedBytes = 0;
        }

        return next is { Usage: not null, Choices: [] };
    }

    private static JsonObject? UsageIn(JsonNode? part) => (part as JsonObject)?["usage"] as JsonObject;

    private static ModelEvent? Parse(string json)
    {
        try
        {
            return json.Length == 0 ? null : JsonSerializer.Deserialize<ModelEvent>(json, Json);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static long OutputBytes(JsonElement part) => part.ValueKind switch
    {
        // GetString would throw for a delta that ends within a surrogate pair.
        JsonValueKind.String => Encoding.UTF8.GetByteCount(Regex.Unescape(part.GetRawText()[1..^1])),
        JsonValueKind.Array => part.EnumerateArray().Sum(OutputBytes),
        JsonValueKind.Object => part.EnumerateObject()
            .Where(field => OutputFields.Contains(field.Name))
            .Sum(field => OutputBytes(field.Value)),
        _ => 0,
    };

    private sealed record ModelEvent(
        string? Type, JsonObject? Usage, JsonNode? Response, JsonNode? Message, JsonElement Delta, Choice[]? Choices, object? Error);

    private sealed record Choice(JsonElement Delta, object? FinishReason);
}
