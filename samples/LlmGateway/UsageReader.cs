using System.Text.Json;

namespace Throttle.Samples.LlmGateway;

/// <summary>Collects the usage of an answer, or of its events. Counts are cumulative, so a later one replaces an earlier one.</summary>
internal sealed class UsageReader(TokenUsage estimate)
{
    private long _input = estimate.Input;
    private long _output = estimate.Output;
    private long _cacheWrites;
    private long _cacheReads;

    /// <summary>The reported tokens. The estimate stands for a part that was not reported, because those tokens may have been used.</summary>
    /// <remarks>Anthropic counts cached input beside <c>input_tokens</c>. OpenAI includes it.</remarks>
    public TokenUsage Usage => new(_input + _cacheWrites + _cacheReads, _output);

    /// <summary>Reads a whole answer or the data of one event.</summary>
    /// <returns>Whether it is the chunk of a chat stream that carries only usage.</returns>
    public bool Read(string json)
    {
        using var document = Parse(json);
        var root = document?.RootElement;

        // The Responses API ends a stream with the whole response. Anthropic starts one with a message whose output has only begun.
        var whole = Find(root, "usage") ?? Find(Find(root, "response"), "usage");
        var usage = whole ?? Find(Find(root, "message"), "usage");
        _input = Count(usage, "prompt_tokens") ?? Count(usage, "input_tokens") ?? _input;
        _output = Count(whole, "completion_tokens") ?? Count(whole, "output_tokens") ?? _output;
        if (Find(usage, "prompt_tokens") is null)
        {
            _cacheWrites = Count(usage, "cache_creation_input_tokens") ?? _cacheWrites;
            _cacheReads = Count(usage, "cache_read_input_tokens") ?? _cacheReads;
        }

        return whole is not null && Find(root, "choices") is { ValueKind: JsonValueKind.Array } choices && choices.GetArrayLength() == 0;
    }

    private static JsonDocument? Parse(string json)
    {
        try
        {
            // A client can make a model nest its tool calls deeper than the default allows.
            return json.AsSpan().TrimStart() is ['{', ..] ? JsonDocument.Parse(json, new() { MaxDepth = int.MaxValue }) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonElement? Find(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } fields && fields.TryGetProperty(name, out var found) && found.ValueKind != JsonValueKind.Null ? found : null;

    private static long? Count(JsonElement? usage, string name) =>
        Find(usage, name) is { ValueKind: JsonValueKind.Number } value && value.TryGetDecimal(out var count) && count is >= 0 and <= int.MaxValue ? (long)count : null;
}
