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

    /// <summary>Returns the attributes of a request with the result of each condition. A matching alias gives an alias of that.</summary>
    public Attributes AddTo(in Attributes attributes)
    {
        if (_conditions.Length == 0)
        {
            return attributes;
        }

        var results = new List<(string Name, string Value)>();
        var given = attributes.Aliases.ToArray();
        var aliases = given.ToList();
        foreach (var (source, patterns) in _conditions)
        {
            var value = attributes.Find(source.Attribute);
            results.Add((source.Name, value is not null && IsMatch(patterns, value) ? HashedPattern.Matched : "none"));
            if (Array.Exists(given, alias => alias.Name == source.Attribute && IsMatch(patterns, alias.Value)))
            {
                aliases.Add((source.Name, HashedPattern.Matched));
            }
        }

        return attributes.Behind([.. results]).WithSpellings(attributes.Spellings, [.. aliases]);
    }

    private static bool IsMatch(HashedPattern[] patterns, string value) => Array.Exists(patterns, pattern => pattern.IsMatch(value));
}
