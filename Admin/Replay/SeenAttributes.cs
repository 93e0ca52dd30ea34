using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Server.Replay;

/// <summary>Notes the attributes that a recording has, to find the rules about which its replay says nothing.</summary>
internal sealed class SeenAttributes(RuleSet rules)
{
    // Names that no rule reads serve only for hints. A log can have any number of them.
    private const int MostForHints = 200;

    private readonly HashSet<string> _missing = [.. rules.Rules.SelectMany(RuleNames.ReadBy)];
    private readonly HashSet<string> _seen = [];

    public void Add(in Attributes attributes)
    {
        for (var i = 0; i < attributes.Count && _missing.Count > 0; i++)
        {
            _missing.Remove(attributes[i].Name);
            if (_seen.Count < MostForHints)
            {
                _seen.Add(attributes[i].Name);
            }
        }
    }

    /// <summary>Returns a sentence for each rule that lacked an attribute which it needs, or all that it reads, in every line.</summary>
    public IEnumerable<string> Warnings()
    {
        foreach (var rule in rules.Rules.Where(rule => rule.Mode != RuleMode.Off && !IsTargetOfPath(rule)))
        {
            var read = RuleNames.ReadBy(rule).Except(RuleView.ParametersOf(rule.Match), StringComparer.Ordinal).ToList();
            var required = RuleNames.RequiredBy(rule).Intersect(read);
            var lacking = read.TrueForAll(_missing.Contains) ? read : [.. required.Where(_missing.Contains)];
            if (lacking.Count > 0)
            {
                yield return $"Rule '{rule.Id}' was not tested: no line has '{string.Join("' or '", lacking)}'.{Nearest.Hint(lacking[0].Trim(), _seen)}";
            }
        }
    }

    /// <summary>The target of an overflow gets the parameters of the path from the rule that names it.</summary>
    private bool IsTargetOfPath(Rule rule) => rules.IsOverflowTarget(rule) && rules.HasView(rules.IndexOf(rule.Id));
}
