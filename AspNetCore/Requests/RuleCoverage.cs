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

    private List<SpelledPath[]> Handlers => field ??= [.. outline.Handlers.Select(paths => Array.ConvertAll(paths, Spell))];

    private List<SpelledPath[]> Routes => field ??= [.. outline.Handlers.Select(RoutesOf)];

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

    private static string? SentenceOf(Rule rule, string attribute, IEnumerable<HandlerPath> matched, IEnumerable<HandlerPath> others)
    {
        if (matched.MinBy(path => path.Values) is not { } covered)
        {
            return null;
        }

        // A rule may be about a value, and then need not cover the path without it. But MVC also takes that value from the query.
        var least = covered.ReadsQuery ? 0 : covered.Values;
        var patterns = others.Where(path => path.Values >= least).Select(path => $"'{path.Pattern}'");
        var missed = patterns.Distinct(StringComparer.Ordinal).Take(MostMissedPaths).ToList();
        if (missed.Count == 0)
        {
            return null;
        }

        return $"The rule '{rule.Id}' covers the endpoint '{covered.Endpoint}' only in part: it matches '{covered.Pattern}', "
            + $"but not {string.Join(" or ", missed)}. Add these patterns to its {attribute}, or name the rule on the endpoint";
    }

    private string? FindPartial(Rule rule, string attribute)
    {
        if (Compile(rule, attribute, outline.Ignored) is not { } ofPath)
        {
            return null;
        }

        // A backslash at the start marks a pattern as intended.
        if (ofPath.Source.Patterns.Any(pattern => pattern.StartsWith('\\')))
        {
            return null;
        }

        var ofMethod = Compile(rule, AttributeNames.Method, outline.Ignored);
        Predicate<string> isMatch = ofPath.IsMatch;
        Predicate<SpelledPath> isCovered = one => Array.Exists(one.Examples, isMatch);
        var handlers = attribute == AttributeNames.Path ? Handlers : Routes;
        foreach (var handler in handlers.Where(handler => Array.Exists(handler, isCovered)))
        {
            var paths = handler.Where(one => Serves(one.Path, ofMethod)).ToLookup(one => isCovered(one), one => one.Path);
            if (SentenceOf(rule, attribute, paths[true], paths[false]) is { } sentence)
            {
                return sentence;
            }
        }

        return null;
    }

    private SpelledPath Spell(HandlerPath path)
    {
        var examples = outline.PathBases.Prepend("").Select(pathBase => pathBase + path.Example);
        return new(path, [.. examples.Select(example => Spelling.OfValue(AttributeNames.Path, example, outline.Ignored))]);
    }

    /// <summary>A path with its example as rules see it: without a base, and behind each base.</summary>
    private sealed record SpelledPath(HandlerPath Path, string[] Examples);
}
