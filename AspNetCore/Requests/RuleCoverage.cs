using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Outlines;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.AspNetCore.Requests;

/// <summary>Compares the paths of rules with those of an application's handlers. It runs in the process that has the rules.</summary>
internal sealed class RuleCoverage(ApplicationOutline outline)
{
    private const int MostRules = 1_000;
    private const int MostMissedPaths = 20;
    private const int MostPatternsWithValues = 20;

    private List<SpelledPath[]> Handlers => field ??= [.. outline.Handlers.Select(paths => Array.ConvertAll(paths, Spell))];

    private List<SpelledPath[]> Routes => field ??= [.. outline.Handlers.Select(RoutesOf)];

    private NamedValues Values => field ??= new(outline);

    private FormOverrides Forms => field ??= new(outline, Values);

    /// <summary>Returns the rules that limit requests under conditions.</summary>
    public static IEnumerable<Rule> LimitsOf(RuleSet rules) => rules.Rules.Select(rules.AsMatched)
        .Where(rule => rule is { OnlyByName: false, Mode: not RuleMode.Off, Limit: not UnlimitedSpec, Match.Count: > 0 })
        .Take(MostRules);

    /// <summary>Returns the condition that an attribute must match; null if the rule has none.</summary>
    public static CompiledCondition? Compile(Rule rule, string attribute, IgnoredSpelling ignored)
    {
        var conditions = Spelling.Of(rule, ignored).Match;
        var found = conditions.FirstOrDefault(condition => condition.Attribute == attribute && condition.Kind == ConditionKind.Matches);
        return found is null ? null : new(found, ignored);
    }

    /// <summary>Whether a backslash at the start of a pattern says that the condition is meant to cover only a part.</summary>
    public static bool IsIntended(CompiledCondition condition) => condition.Source.Patterns.Any(pattern => pattern.StartsWith('\\'));

    /// <summary>Returns the test of a normalized value under a rule's condition, and under those on the names in its braces.</summary>
    public static Predicate<string> TestOf(Rule rule, CompiledCondition condition, IgnoredSpelling ignored)
    {
        var parameters = RuleView.ParametersOf([condition.Source]).ToList();
        var ofParameters = rule.Match.Where(other => parameters.Contains(other.Attribute, StringComparer.OrdinalIgnoreCase)).ToList();
        if (ofParameters.Count == 0)
        {
            return condition.IsMatch;
        }

        // The examples are in lower case then.
        if (ignored.HasFlag(IgnoredSpelling.PathCase))
        {
            ofParameters = ofParameters.ConvertAll(other => other with { Patterns = [.. other.Patterns.Select(Spelling.Fold)] });
        }

        var ofPath = rule.Match.Where(other => other.Attribute == condition.Attribute && other.Kind == ConditionKind.Matches);
        var bare = LimitBy.Unlimited(rule.Id) with { Limit = rule.Limit, Match = [.. ofPath, .. ofParameters] };
        var compiled = new CompiledRule(Spelling.Of(bare, ignored), RuleView.OfAll([bare], index => [index])?[0], ignored);
        return value => compiled.IsMatch(new Attributes(condition.Attribute, value).Ignoring(ignored));
    }

    /// <summary>Returns a sentence for each rule that covers only some paths of a handler.</summary>
    public IEnumerable<string> FindPartial(RuleSet rules) => LimitsOf(rules).Select(FindPartial).OfType<string>();

    /// <summary>Returns a sentence if a rule covers only some paths of a handler. It quotes the application's patterns only.</summary>
    public string? FindPartial(Rule rule) => FindPartial(rule, AttributeNames.Path) ?? FindPartial(rule, AttributeNames.Route);

    private static SpelledPath[] RoutesOf(HandlerPath[] handler)
    {
        var routed = handler.Where(path => path.Routes.Count > 0);
        return [.. routed.Select(path => new SpelledPath(path with { Pattern = path.Routes[0] }, [.. path.Routes]))];
    }

    private static bool Serves(HandlerPath path, CompiledCondition? method) =>
        method is not { } condition || path.Methods.Count == 0 || path.Methods.Any(condition.IsMatch);

    /// <summary>A rule may be about a value, and then need not cover the path without it. But MVC also binds it from a form.</summary>
    private static bool MustCover(HandlerPath covered, HandlerPath other) => other.Values >= covered.Values || covered.ReadsQuery;

    /// <summary>A rule that names a value counts it in the query of the same route, too.</summary>
    private static bool MustCoverValue(HandlerPath covered, HandlerPath other) =>
        other.Values >= covered.Values || (covered.ReadsQuery && !other.Routes.SequenceEqual(covered.Routes));

    private string? FindPartial(Rule rule, string attribute)
    {
        if (Compile(rule, attribute, outline.Ignored) is not { } ofPath || IsIntended(ofPath))
        {
            return null;
        }

        var ofMethod = Compile(rule, AttributeNames.Method, outline.Ignored);
        var comparison = new Comparison(rule, attribute, TestOf(rule, ofPath, outline.Ignored), ofMethod);
        if (attribute == AttributeNames.Route)
        {
            return comparison.FindPartial(Routes, MustCover);
        }

        var named =
            from pattern in ofPath.Source.Patterns.Take(MostPatternsWithValues)
            from handler in Values.HandlersNamedBy(pattern, path => Serves(path, ofMethod))
            select Array.ConvertAll(handler, Spell);
        return Forms.Find(rule, ofPath, path => Serves(path, ofMethod))
            ?? comparison.FindPartial(Handlers, MustCover)
            ?? comparison.FindPartial(named, MustCoverValue);
    }

    private SpelledPath Spell(HandlerPath path)
    {
        var examples = outline.PathBases.Prepend("").Select(pathBase => pathBase + path.Example);
        return new(path, [.. examples.Select(example => Spelling.OfValue(AttributeNames.Path, example, outline.Ignored))]);
    }

    /// <summary>A path with its example as rules see it: without a base, and behind each base.</summary>
    private sealed record SpelledPath(HandlerPath Path, string[] Examples);

    /// <summary>A rule with its test of the path or the route, and its condition on the method.</summary>
    private sealed record Comparison(Rule Rule, string Attribute, Predicate<string> IsMatch, CompiledCondition? OfMethod)
    {
        private bool HasParameterInKey => RuleView.ParametersOf(Rule.Match).Intersect(Rule.Key.Select(part => part.Attribute)).Any();

        public string? FindPartial(IEnumerable<SpelledPath[]> handlers, Func<HandlerPath, HandlerPath, bool> mustCover)
        {
            Predicate<SpelledPath> isCovered = one => Array.Exists(one.Examples, IsMatch);
            foreach (var handler in handlers.Where(handler => handler.Length > 1 && Array.Exists(handler, isCovered)))
            {
                var paths = handler.Where(one => Serves(one.Path, OfMethod)).ToLookup(one => isCovered(one), one => one.Path);
                if (paths[true].MinBy(path => path.Values) is not { } covered)
                {
                    continue;
                }

                var missed = paths[false].Where(other => mustCover(covered, other)).ToList();
                if (missed.Count > 0)
                {
                    return SentenceOf(covered, missed);
                }
            }

            return null;
        }

        private static int CountBraces(HandlerPath path) => path.Pattern.AsSpan().Count('{');

        private string SentenceOf(HandlerPath covered, List<HandlerPath> missed)
        {
            var patterns = missed.Select(other => $"'{other.Pattern}'").Distinct(StringComparer.Ordinal).Take(MostMissedPaths);
            var lacksOnlyValues = missed.TrueForAll(other => other.Values < covered.Values);
            var otherFix = lacksOnlyValues
                ? "or bind the value with [FromRoute], so that no form can supply it"
                : "or name the rule on the endpoint";
            var lacksKey = !lacksOnlyValues && HasParameterInKey && missed.Exists(other => CountBraces(other) < CountBraces(covered));
            var ofKey = lacksKey ? " and use a key that they have" : "";
            return $"The rule '{Rule.Id}' covers the endpoint '{covered.Endpoint}' only in part: it matches '{covered.Pattern}', "
                + $"but not {string.Join(" or ", patterns)}. Add these patterns to its {Attribute}{ofKey}, {otherFix}. "
                + "If you mean only that part, start the pattern with a backslash";
        }
    }
}
