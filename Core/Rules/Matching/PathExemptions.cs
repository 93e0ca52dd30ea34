namespace Throttle.Core.Rules.Matching;

/// <summary>The conditions on paths that free a request from a rule. A <see cref="OtherSpellings.ClaimedBase"/> alone meets none.</summary>
internal sealed class PathExemptions(IEnumerable<CompiledRule> rules)
{
    private readonly CompiledCondition[] _conditions =
        [.. rules.SelectMany(rule => rule.Exemptions).Where(condition => Spelling.IsPath(condition.Attribute))];

    /// <summary>Whether an arbitrary path behind the claimed base of a request is exempt.</summary>
    public bool HoldForBaseOf(in Attributes request)
    {
        if (_conditions.Length == 0)
        {
            return false;
        }

        var other = request.WithOtherEnd();
        return Array.Exists(_conditions, condition => other.Find(condition.Attribute) is { } path && condition.IsMatch(path));
    }
}
