using System.Collections.Immutable;
using Throttle.Core.Limiters;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>
/// Gives the attributes from which one rule makes its key, cost and plan. They include the parameters of its path. Paths, methods,
/// routes and credentials have their normal spelling, so that all spellings share a bucket.
/// </summary>
internal sealed class RuleView
{
    private readonly PathView[] _paths;
    private readonly CompiledCondition[] _methods;
    private readonly Plans? _plans;

    private RuleView(string[] parameters, PathView[] paths, CompiledCondition[] methods, Plans? plans)
    {
        Parameters = parameters;
        _paths = paths;
        _methods = methods;
        _plans = plans;
    }

    /// <summary>The view of a rule that counts no path and no method.</summary>
    public static RuleView OfAliases { get; } = new([], [], [], plans: null);

    /// <summary>The attributes that the rule reads, and that a pattern can supply.</summary>
    public string[] Parameters { get; }

    private bool HasPlansByParameter { get; init; }

    /// <summary>Whether the path of a plan has capitals or a last slash, which a normalized request lacks.</summary>
    private bool HasPlansByLoosePath { get; init; }

    /// <summary>Whether a key has the case of the value that chooses the plan. If not, its other cases belong to the same caller.</summary>
    private bool KeepsCaseOfPlans { get; init; }

    /// <summary>Returns the view of each rule, which is null for most; null if all are.</summary>
    /// <param name="rules">Valid rules.</param>
    /// <param name="chainOf">
    /// Returns the index of a rule, and those of the rules that may pay for it. These see what the first one sees.
    /// </param>
    public static RuleView?[]? OfAll(ImmutableArray<Rule> rules, Func<int, IEnumerable<int>> chainOf)
    {
        var inherited = rules.Index()
            .Where(head => head.Item.Overflow is not null)
            .SelectMany(head => chainOf(head.Index).Skip(1), (head, target) => (Target: target, head.Item.Match))
            .ToLookup(pair => pair.Target, pair => pair.Match);
        RuleView?[] views = [.. rules.Select((rule, i) => Create(rule, rule.Match.Concat(inherited[i].SelectMany(match => match))))];
        return Array.TrueForAll(views, view => view is null) ? null : views;
    }

    /// <summary>Returns the names in braces in the patterns that paths must match.</summary>
    public static IEnumerable<string> ParametersOf(IEnumerable<Condition> conditions) =>
        from condition in conditions
        where condition.Kind == ConditionKind.Matches && Spelling.IsPath(condition.Attribute)
        from pattern in condition.Patterns
        where pattern.Contains('{', StringComparison.Ordinal)
        from name in new PathTemplate(pattern).Parameters
        select name;

    /// <summary>
    /// Returns the attributes of a request as the rule counts them. Its own attributes come before parameters of their names.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="inherited">The parameters of the rule for which this one pays. They come before its own.</param>
    public Attributes Of(in Attributes request, ReadOnlySpan<(string Name, string Value)> inherited = default)
    {
        if (inherited.IsEmpty && !MayDifferFrom(request))
        {
            return request;
        }

        var all = new List<(string Name, string Value)>(request.Count + Parameters.Length);
        for (var i = 0; i < request.Count; i++)
        {
            var (name, value) = request[i];
            all.Add(request[i]);
            Replace(all, name, NormalValueOf(name, value, request), request);
        }

        all.AddRange(inherited);
        foreach (var view in _paths)
        {
            Replace(all, view.Attribute, view.Read(request, all), request);
        }

        foreach (var condition in _methods)
        {
            Replace(all, condition.Attribute, MatchingAliasOf(condition, request), request);
        }

        var seen = request.WithValues([.. all]);
        var plan = HasPlansByParameter ? FindPlanInOtherCase(seen, request) : FindPlanOfNormalPath(seen, request);
        return plan is null ? seen : seen.WithPlan(plan.Value);
    }

    private static RuleView? Create(Rule rule, IEnumerable<Condition> conditions)
    {
        var counted = RuleNames.ReadBy(rule with { Match = [] }).ToList();
        var read = RuleNames.ReadBy(rule);
        string[] parameters = [.. ParametersOf(conditions).Intersect(read, StringComparer.Ordinal).Where(name => !Spelling.IsPath(name))];
        var hasCredentials = rule.Key.Any(part => !part.Hashes && AuthScheme.IsIn(part.Attribute));
        if (parameters.Length == 0 && !hasCredentials && !counted.Exists(HasAliases))
        {
            return null;
        }

        var matches = conditions.Where(condition => condition.Kind == ConditionKind.Matches).ToLookup(condition => condition.Attribute);
        var paths =
            from name in counted.Concat(matches.Select(ofName => ofName.Key)).Distinct(StringComparer.Ordinal)
            where Spelling.IsPath(name)
            select new PathView(name, matches[name].SelectMany(condition => condition.Patterns)) { OfPlans = ViewOfPlans(rule, name) };
        var methods =
            from name in counted
            where Spelling.IsMethod(name)
            from condition in matches[name]
            select new CompiledCondition(condition with { Patterns = [.. condition.Patterns.Select(text => text.ToUpperInvariant())] });
        return new(parameters, [.. paths], [.. methods], rule.Plans)
        {
            HasPlansByParameter = rule.Plans is { } plans && parameters.Contains(plans.By),
            HasPlansByLoosePath = rule.Plans?.All.Any(plan => IsLoosePath(rule.Plans.By, plan.Value)) == true,
            KeepsCaseOfPlans = rule.Key.Any(part => part.Attribute == rule.Plans?.By && part.Normalize("A") != part.Normalize("a")),
        };
    }

    private static PathView? ViewOfPlans(Rule rule, string path) =>
        rule.Plans?.By == path ? new(path, rule.Plans.All.Select(plan => Condition.Exactly(plan.Value))) : null;

    private static bool IsLoosePath(string name, string value) =>
        Spelling.OfValue(name, value, IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash) != value;

    private static bool HasAliases(string name) => Spelling.IsPath(name) || Spelling.IsMethod(name) || Spelling.IsRoute(name);

    /// <summary>Returns null if the value is normal, and for paths and methods, which depend on the rule's patterns.</summary>
    private static string? NormalValueOf(string name, string value, in Attributes request)
    {
        if (Spelling.IsPath(name) || Spelling.IsMethod(name))
        {
            return null;
        }

        return request.FindAlias(name) ?? (AuthScheme.IsIn(name) ? AuthScheme.FindAlias(value) : null);
    }

    /// <summary>Returns the alias by which a condition holds; null if it holds without one, or not at all.</summary>
    private static string? MatchingAliasOf(in CompiledCondition condition, in Attributes request)
    {
        foreach (var (name, alias) in request.Aliases)
        {
            if (name == condition.Attribute && condition.IsMatch(alias) && !condition.IsMatch(request.Find(name)!))
            {
                return alias;
            }
        }

        return null;
    }

    private bool MayDifferFrom(in Attributes request)
    {
        if (Parameters.Length > 0 || HasPlansByLoosePath || !request.Aliases.IsEmpty)
        {
            return true;
        }

        foreach (var view in _paths)
        {
            if (view.MayRespell(request))
            {
                return true;
            }
        }

        for (var i = 0; i < request.Count; i++)
        {
            var (name, value) = request[i];
            if (AuthScheme.IsIn(name) && AuthScheme.FindAlias(value) is not null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The key keeps its spelling, so that a new plan does not move a caller away from its bucket and its override.</summary>
    private Plan? FindPlanInOtherCase(in Attributes seen, in Attributes request)
    {
        var name = _plans!.By;
        var anyCase = request.Spellings.HasFlag(OtherSpellings.PathCase) || request.Ignores.HasFlag(IgnoredSpelling.PathCase);
        if (!anyCase || request.Find(name) is not null || seen.Find(name) is not { } value || PlanNamedBy(name, value, request) is not null)
        {
            return null;
        }

        if (_plans.All.FirstOrDefault(plan => plan.Value.Equals(value, StringComparison.OrdinalIgnoreCase)) is not { } named)
        {
            return null;
        }

        var isSameCaller = !KeepsCaseOfPlans && named.Limit is not UnlimitedSpec;
        return isSameCaller || IsOneValueInAnyCase(name, value, request) ? named : null;
    }

    /// <summary>Whether the handler cannot see the case of a parameter. The middleware has one spelling of a GUID.</summary>
    private bool IsOneValueInAnyCase(string name, string value, Attributes request) =>
        (request.Ignores.HasFlag(IgnoredSpelling.PathCase) && Guid.TryParseExact(value, "D", out _))
        || Array.Exists(_paths, view => view.HasInSeveralCases(request, name, value));

    private Plan? FindPlanOfNormalPath(in Attributes seen, in Attributes request)
    {
        if (!HasPlansByLoosePath || seen.Find(_plans!.By) is not { } path)
        {
            return null;
        }

        var plan = PlanNamedBy(_plans.By, path, request);
        return plan?.Value == path ? null : plan;
    }

    private Plan? PlanNamedBy(string name, string value, in Attributes request)
    {
        if (name != _plans?.By)
        {
            return null;
        }

        var exact = _plans.All.FirstOrDefault(plan => plan.Value == value);
        if (exact is not null || !HasPlansByLoosePath)
        {
            return exact;
        }

        var ignored = request.Ignores;
        return _plans.All.FirstOrDefault(plan => Spelling.OfValue(name, plan.Value, ignored) == value);
    }

    /// <summary>A value that names a plan keeps its spelling. No other spelling earns an unlimited plan, which is an exemption.</summary>
    private void Replace(List<(string Name, string Value)> all, string name, string? value, in Attributes request)
    {
        if (value is null)
        {
            return;
        }

        var place = all.FindIndex(item => item.Name == name);
        var namesPlan = PlanNamedBy(name, all[place].Value, request) is not null;
        var keepsSpelling = namesPlan ? !request.IsOnlyClaimedBase(name) : PlanNamedBy(name, value, request) is { Limit: UnlimitedSpec };
        if (!keepsSpelling)
        {
            all[place] = (name, value);
        }
    }
}
