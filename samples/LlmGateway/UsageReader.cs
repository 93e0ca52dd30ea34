using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Throttle.Samples.LlmGateway;

/// <summary>Collects the usage of an answer, or of its events. Counts are cumulative, so a later one replaces an earlier one.</summary>
internal sealed class UsageReader(TokenUsage estimate)
{
    // The fields of a delta that hold the model's output, or lead to it.
    private static readonly string[] OutputFields =
    [
        "delta", "content", "text", "refusal", "thinking", "reasoning", "reasoning_content",
        "partial_json", "tool_calls", "function", "function_call", "arguments",
    ];

    private long? _input;
    private long? _output;
    private long _cacheWrites;
    private long _cacheReads;
    private TokenUsage _iterations = new(0, 0);
    private long _unreportedBytes;

    /// <summary>Whether the model server has reported an error, or could not be reached.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Whether the output has ended for now, so that the usage may come next.</summary>
    public bool ExpectsUsage { get; private set; }

    /// <summary>The reported tokens, and an estimate of the output that came since. A call that fails before it starts is free.</summary>
    public TokenUsage Total()
    {
        var output = (_output ?? 0) + (_unreportedBytes / ModelCall.BytesPerToken);
        var input = _input ?? (HasFailed && output == 0 ? 0 : estimate.Input);
        return new(input + _cacheWrites + _cacheReads + _iterations.Input, output + _iterations.Output);
    }

    /// <summary>Reads an answer that is no stream. If it is a success without usage, the estimate stands.</summary>
    public void ReadAnswer(string json)
    {
        ReadEvent(json);
        _output ??= HasFailed ? 0 : estimate.Output;
    }

    /// <returns>Whether it is the chunk of a chat stream that carries only usage.</returns>
    public bool ReadEvent(string json)
    {
        var root = JsonFields.Parse(json);
        var choices = root.Find("choices");
        var bytes = OutputBytes(root.Find("delta") ?? choices);
        if (bytes > 0)
        {
            _unreportedBytes += Math.Max(bytes, ModelCall.BytesPerToken);
            ExpectsUsage = false;
        }

        HasFailed |= root.Type() is "error" or "response.failed" || root.Find("error") is not null;
        ExpectsUsage |= root.Type() == "content_block_stop"
            || root.Type().EndsWith(".done", StringComparison.Ordinal)
            || choices.Items().Any(choice => choice.Find("finish_reason") is not null);

        // The Responses API ends a stream with the whole response. Anthropic starts one with a message whose output has only begun.
        var usage = root.Find("usage") ?? root.Find("response").Find("usage");
        ReadInput(usage ?? root.Find("message").Find("usage"));
        ReadOutput(usage);
        ReadIterations(usage.Find("iterations"));
        return usage is not null && choices is not null && !choices.Items().Any();
    }

    private void ReadInput(JsonElement? usage)
    {
        _input = usage.Number("prompt_tokens") ?? usage.Number("input_tokens") ?? _input;

        // Anthropic counts cached input beside input_tokens. OpenAI includes it.
        if (usage.Find("prompt_tokens") is null)
        {
            _cacheWrites = usage.Number("cache_creation_input_tokens") ?? _cacheWrites;
            _cacheReads = usage.Number("cache_read_input_tokens") ?? _cacheReads;
        }
    }

    private void ReadOutput(JsonElement? usage)
    {
        if ((usage.Number("completion_tokens") ?? usage.Number("output_tokens")) is not { } output)
        {
            return;
        }

        // OpenAI's output includes the reasoning. That of others does not: it is below the reasoning, or leaves a gap in the total.
        var details = usage.Find("completion_tokens_details") ?? usage.Find("output_tokens_details");
        if (details.Number("reasoning_tokens") is { } reasoning && reasoning > output)
        {
            output += reasoning;
        }

        var restOfTotal = usage.Number("total_tokens") - _input - _cacheWrites - _cacheReads;
        _output = Math.Max(output, restOfTotal ?? 0);
        if (_output > 0)
        {
            _unreportedBytes = 0;
        }
    }

    /// <summary>Anthropic's counts cover the iterations of the message, but not others such as a compaction.</summary>
    private void ReadIterations(JsonElement? iterations)
    {
        var others = iterations.Items().Where(iteration => iteration.Type() is not ("message" or "fallback_message"));
        if (others.Any())
        {
            var input = Sum("input_tokens") + Sum("cache_creation_input_tokens") + Sum("cache_read_input_tokens");
            _iterations = new(input, Sum("output_tokens"));
        }

        long Sum(string name) => others.Sum(iteration => iteration.Number(name) ?? 0);
    }

    private static long OutputBytes(JsonElement? part) => part?.ValueKind switch
    {
        // GetString would throw for a delta that ends within a surrogate pair.
        JsonValueKind.String => Encoding.UTF8.GetByteCount(Regex.Unescape(part.Value.GetRawText()[1..^1])),
        JsonValueKind.Array => part.Items().Sum(OutputBytes),
        JsonValueKind.Object => OutputFields.Sum(name => OutputBytes(part.Find(name))),
        _ => 0,
    };
}
