using Throttle.Core;

namespace Throttle.Samples.LlmGateway;

/// <summary>The tokens of one call: those of the question, and those of the answer.</summary>
internal sealed record TokenUsage(long Input, long Output)
{
    /// <summary>The attributes that make the cost of the rule <c>tokens</c>.</summary>
    public Attributes ToAttributes() => [("input", $"{Input}"), ("output", $"{Output}")];
}
