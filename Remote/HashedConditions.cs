using Throttle.Core;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>Tests the conditions whose patterns the server has sent only as hashes.</summary>
internal sealed class HashedConditions(IEnumerable<Wire.FailClosedRule> rules)
{
    private readonly (Wire.HashedCondition Source, HashedPattern[] Patterns)[] _conditions =
    [
        .. from rule in rules
           from condition in rule.Hashed
           let patterns = condition.Patterns.Select(written => new HashedPattern(written, rule.Rule, condition.Attribute))
           select (condition, patterns.ToArray()),
    ];

    /// <summary>Returns the attributes of a request, with the result of each condition under its name.</summary>
    public Attributes AddTo(in Attributes attributes)
    {
        var results = new List<(string Name, string Value)>();
        foreach (var (source, patterns) in _conditions)
        {
            var isMatch = attributes.Find(source.Attribute) is { } value && Array.Exists(patterns, pattern => pattern.IsMatch(value));
            results.Add((source.Name, isMatch ? HashedPattern.Matched : "none"));
        }

        return results.Count == 0 ? attributes : attributes.Behind([.. results]);
    }
}
