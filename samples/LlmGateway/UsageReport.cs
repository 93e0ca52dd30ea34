using System.Text.Json.Nodes;

namespace Throttle.Samples.LlmGateway;

/// <summary>Reads the object <c>usage</c> of any provider. A count that it lacks is null.</summary>
internal static class UsageReport
{
    /// <summary>Anthropic counts cached input beside input_tokens. OpenAI includes it.</summary>
    public static long? InputOf(JsonNode usage)
    {
        var cached = (Count(usage, "cache_creation_input_tokens") ?? 0) + (Count(usage, "cache_read_input_tokens") ?? 0);
        return Count(usage, "prompt_tokens") ?? (Count(usage, "input_tokens") + cached);
    }

    /// <summary>OpenAI's output includes the reasoning. That of others is below the reasoning, or leaves a gap in the total.</summary>
    public static long? OutputOf(JsonNode usage)
    {
        var output = Count(usage, "completion_tokens") ?? Count(usage, "output_tokens");
        var reasoning = Count(usage["completion_tokens_details"] ?? usage["output_tokens_details"], "reasoning_tokens");
        if (reasoning > output)
        {
            output += reasoning;
        }

        var restOfTotal = Count(usage, "total_tokens") - InputOf(usage);
        return restOfTotal > output ? restOfTotal : output;
    }

    /// <summary>Anthropic's counts cover the iterations of the message, but not others such as a compaction.</summary>
    public static TokenUsage ExtraOf(JsonNode usage)
    {
        var iterations = usage["iterations"] as JsonArray ?? [];
        var others = iterations.OfType<JsonObject>().Where(step => $"{step["type"]}" is not ("message" or "fallback_message")).ToArray();
        return new(others.Sum(step => InputOf(step) ?? 0), others.Sum(step => OutputOf(step) ?? 0));
    }

    private static long? Count(JsonNode? parent, string name)
    {
        var value = (parent as JsonObject)?[name] as JsonValue;
        return value?.TryGetValue(out decimal count) == true && count is >= 0 and <= int.MaxValue ? (long)count : null;
    }
}
