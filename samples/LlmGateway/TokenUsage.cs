using System.Globalization;

namespace Throttle.Samples.LlmGateway;

/// <summary>The tokens of one call: those of the question, and those of the answer.</summary>
internal sealed record TokenUsage(long Input, long Output)
{
    /// <summary>The attributes that make the cost of the rule <c>tokens</c>.</summary>
    public IEnumerable<(string Name, string Value)> ToAttributes() =>
        [("input", Input.ToString(CultureInfo.InvariantCulture)), ("output", Output.ToString(CultureInfo.InvariantCulture))];
}
