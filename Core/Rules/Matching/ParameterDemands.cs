using Throttle.Core.Limiters;

namespace Throttle.Core.Rules.Matching;

/// <summary>The demands of a rule on the parameters of its path.</summary>
/// <remarks>If the case of the path is ignored, a limit applies to a parameter in any case. An exemption needs the exact one.</remarks>
internal sealed class ParameterDemands
{
    private readonly RuleView _view;
    private readonly CompiledRule _exact;
    private readonly bool _isExemption;
    private readonly bool _hasCapitals;

    // The conditions that match in any case, and the rule without them. Most rules have none.
    private readonly CompiledCondition[] _folded;
    private readonly CompiledRule _rest;

    /// <param name="rule">The rule, with only its conditions on parameters.</param>
    /// <param name="view">Its view, which knows the parameters.</param>
    /// <param name="ignored">The differences in spelling that its patterns ignore.</param>
    public ParameterDemands(Rule rule, RuleView view, IgnoredSpelling ignored)
    {
        _isExemption = rule.InsteadOf.Count > 0 || rule.Limit is UnlimitedSpec;
        var ignoresCase = ignored.HasFlag(IgnoredSpelling.PathCase) && !_isExemption;
        var inAnyCase = rule.Match.ToLookup(condition => ignoresCase && condition.Kind == ConditionKind.Matches);
        _view = view;
        _hasCapitals = inAnyCase[false].SelectMany(condition => condition.Patterns).Any(pattern => pattern != Spelling.Fold(pattern));
        _exact = new(rule, view: null, ignored);
        _folded = [.. inAnyCase[true].Select(Fold)];
        _rest = _folded.Length == 0 ? _exact : new(rule with { Match = [.. inAnyCase[false]] }, view: null, ignored);
    }

    public bool AreMet(in Attributes request)
    {
        var areMet = AreMetForKeys(request);
        if (!_hasCapitals || request.Aliases.IsEmpty)
        {
            return areMet;
        }

        // The first alias has the own text of a route in lower case. An exemption also holds as the client writes that text.
        var areMetAsWritten = _rest.IsMatch(_view.Of(InWrittenCase(request)));
        return _isExemption ? areMet || areMetAsWritten : areMet && areMetAsWritten;
    }

    /// <summary>See <see cref="CompiledRule.FindObstacle"/>.</summary>
    public string? FindObstacle(in Attributes request) =>
        AreMet(request) ? null : _exact.FindObstacle(_view.Of(request)) ?? _rest.FindObstacle(_view.Of(InWrittenCase(request)));

    private static CompiledCondition Fold(Condition condition) =>
        new(condition with { Patterns = [.. condition.Patterns.Select(Spelling.Fold)] });

    /// <summary>Replaces each alias by the last one that differs from it only in case.</summary>
    private static Attributes InWrittenCase(in Attributes request)
    {
        var all = request.Aliases.ToArray();
        var written = Array.ConvertAll(all, alias => Array.FindLast(all, other => IsSamePath(alias, other) || other == alias));
        return request.WithSpellings(request.Spellings, written);

        static bool IsSamePath((string Name, string Value) one, (string Name, string Value) other) =>
            Spelling.IsPath(one.Name) && one.Name == other.Name && one.Value.Equals(other.Value, StringComparison.OrdinalIgnoreCase);
    }

    private bool AreMetForKeys(in Attributes request)
    {
        var seen = _view.Of(request);
        if (_exact.IsMatch(seen))
        {
            return true;
        }

        foreach (var condition in _folded)
        {
            // An attribute of the request is no part of its path, so its case counts.
            var isOfPath = request.Find(condition.Attribute) is null;
            if (!isOfPath || seen.Find(condition.Attribute) is not { } value || !condition.IsMatch(Spelling.Fold(value)))
            {
                return false;
            }
        }

        return _folded.Length > 0 && _rest.IsMatch(seen);
    }
}
