using System.Runtime.CompilerServices;

namespace Throttle.Core.Rules.Matching;

/// <summary>A rule with compiled conditions.</summary>
internal sealed class CompiledRule
{
    private readonly Rule _rule;

    // The conditions that exclude requests: those of the kinds not and absent. Most rules have none.
    private readonly CompiledCondition[] _exclusions;

    // Whether the rule can match and excludes nothing, so that one check completes most matches.
    private readonly bool _isPlain;

    // The demands on the parameters of the path, which only the view knows. Most rules have none.
    private readonly ParameterDemands? _ofParameters;

    public CompiledRule(Rule rule, RuleView? view, IgnoredSpelling ignored)
    {
        _rule = rule;
        var parameters = view?.Parameters ?? [];
        var ofParameters = rule.Match.ToLookup(
            condition => condition.Kind is ConditionKind.Matches or ConditionKind.Not && parameters.Contains(condition.Attribute));
        var own = ofParameters[false];
        Conditions = Compile(own, ConditionKind.Matches, ignored);
        _exclusions = [.. Compile(own, ConditionKind.Not, ignored), .. Compile(own, ConditionKind.Absent, ignored)];
        var present = own.Where(condition => condition.Kind == ConditionKind.Present).Select(condition => condition.Attribute);
        var counted = rule.Key.Select(part => part.Attribute).Concat((rule.Cost.Terms ?? []).Select(term => term.Attribute));
        Needed = [.. present.Concat(counted.Except(parameters, StringComparer.Ordinal)).Distinct(StringComparer.Ordinal)];
        _ofParameters = parameters.Length == 0 ? null : new(rule with { Match = [.. ofParameters[true]] }, view!, ignored);
        _isPlain = CanMatch && _exclusions.Length == 0 && _ofParameters is null;
        CostsOne = rule.Cost == Cost.One;
    }

    /// <summary>The conditions whose patterns a request must match.</summary>
    public CompiledCondition[] Conditions { get; }

    /// <summary>The attributes that a request must have, whatever their values, without duplicates.</summary>
    public string[] Needed { get; }

    /// <summary>Whether one unit costs one permit, which is nearly always true.</summary>
    public bool CostsOne { get; }

    public bool CanMatch => _rule is { Mode: not RuleMode.Off, OnlyByName: false };

    /// <summary>The conditions by which a request escapes this rule, or those that this rule replaces.</summary>
    public CompiledCondition[] Exemptions => _rule.InsteadOf.Count > 0 ? [.. _exclusions, .. Conditions] : _exclusions;

    public bool IsMatch(in Attributes attributes)
    {
        foreach (ref readonly var condition in Conditions.AsSpan())
        {
            if (attributes.Find(condition.Attribute) is not { } value || !condition.IsMatch(value, attributes))
            {
                return false;
            }
        }

        foreach (var name in Needed)
        {
            if (attributes.Find(name) is null)
            {
                return false;
            }
        }

        return _isPlain || MeetsOtherDemands(attributes);
    }

    /// <summary>Counts the conditions and required attributes that hold before the first one that does not.</summary>
    /// <param name="attributes">The request.</param>
    /// <param name="missing">The name of the attribute that is missing there; null when it exists and does not match.</param>
    public int CountHolding(in Attributes attributes, out string? missing)
    {
        var holding = 0;
        missing = null;
        foreach (var name in Conditions.Select(condition => condition.Attribute).Concat(Needed))
        {
            if (attributes.Find(name) is not { } value)
            {
                missing = name;
                return holding;
            }

            if (holding < Conditions.Length && !Conditions[holding].IsMatch(value))
            {
                return holding;
            }

            holding++;
        }

        return holding;
    }

    /// <summary>Describes the first reason why the rule does not match, or returns null when it matches.</summary>
    public string? FindObstacle(in Attributes attributes)
    {
        if (!CanMatch)
        {
            return _rule.Mode == RuleMode.Off ? "mode is off" : "it applies only by name";
        }

        for (var i = 0; i < Conditions.Length; i++)
        {
            var name = Conditions[i].Attribute;
            if (attributes.Find(name) is not { } value)
            {
                return $"attribute '{name}' is missing";
            }

            if (!Conditions[i].IsMatch(value))
            {
                return $"{name} '{ShownText.Of(value)}' does not match {Conditions[i].Source.AnyOf()}";
            }
        }

        foreach (var name in Needed)
        {
            if (attributes.Find(name) is null)
            {
                return $"attribute '{name}' is missing{UseOf(name)}";
            }
        }

        foreach (var exclusion in _exclusions)
        {
            if (exclusion.Excludes(attributes))
            {
                return exclusion.Source.Kind == ConditionKind.Absent
                    ? $"attribute '{exclusion.Attribute}' is there, and must be absent"
                    : $"{exclusion.Attribute} '{ShownText.Of(attributes.Find(exclusion.Attribute))}' matches {exclusion.Source.AnyOf()}, and must not";
            }
        }

        return _ofParameters?.FindObstacle(attributes);
    }

    private static CompiledCondition[] Compile(IEnumerable<Condition> conditions, ConditionKind kind, IgnoredSpelling ignored) =>
        [.. conditions.Where(condition => condition.Kind == kind).Select(condition => new CompiledCondition(condition, ignored))];

    /// <summary>A method of its own keeps the view's attributes off the stack of plain rules.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool MeetsOtherDemands(in Attributes attributes) =>
        CanMatch && !IsExcluded(attributes) && _ofParameters?.AreMet(attributes) != false;

    private bool IsExcluded(in Attributes attributes)
    {
        foreach (var exclusion in _exclusions)
        {
            if (exclusion.Excludes(attributes))
            {
                return true;
            }
        }

        return false;
    }

    private string UseOf(string name) =>
        _rule.Key.Any(part => string.Equals(part.Attribute, name, StringComparison.Ordinal)) ? ", which makes the key"
        : _rule.Cost.Needs(name) ? ", which makes the cost"
        : "";
}
