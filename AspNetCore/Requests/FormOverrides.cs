using Throttle.Core.Outlines;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Rules.Patterns;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the rules that depend on a value of the path which a form can replace. MVC reads the form first, even for GET.</summary>
internal sealed class FormOverrides(ApplicationOutline outline, NamedValues values)
{
    private const string Marker = "~form~";
    private const int MostPatterns = 20;

    private readonly List<HandlerPath> _paths = [.. outline.Handlers.SelectMany(paths => paths).Where(HasFormValues)];

    private IEnumerable<string> Bases => outline.PathBases.Prepend("");

    /// <summary>Returns a sentence for such a rule. It quotes the application's patterns only.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="ofPath">Its condition on the path.</param>
    /// <param name="serves">Whether a path is for the rule's methods.</param>
    public string? Find(Rule rule, CompiledCondition ofPath, Func<HandlerPath, bool> serves)
    {
        var patterns = _paths.Count == 0 ? [] : ofPath.Source.Patterns.Take(MostPatterns).ToList();
        var found = patterns.SelectMany(pattern => WithReadValue(rule, ofPath, pattern, serves).Concat(WithNamedValue(pattern, serves)));
        if (found.FirstOrDefault() is not { } path)
        {
            return null;
        }

        return $"The rule '{rule.Id}' depends on a value in '{path.Pattern}', but the endpoint '{path.Endpoint}' takes it from a form "
            + "first, so a client can avoid the limit. Bind the value with [FromRoute]. "
            + "If you mean only the path, start the pattern with a backslash";
    }

    private static bool HasFormValues(HandlerPath path) => path.FormValues.Count > 0;

    private static string MarkedExampleOf(HandlerPath path) =>
        path.FormValues.Aggregate(path.Pattern, (text, name) => text.Replace($"{{{name}}}", Marker, StringComparison.Ordinal));

    private IEnumerable<HandlerPath> WithNamedValue(string pattern, Func<HandlerPath, bool> serves) =>
        from handler in values.HandlersNamedBy(pattern, serves)
        from path in handler
        where HasFormValues(path) && serves(path) && Reaches(new(pattern), path.Example)
        select path;

    private bool Reaches(PathTemplate template, string example) =>
        Bases.Any(pathBase => template.Read(pathBase + example, StringComparison.OrdinalIgnoreCase, []) is not null);

    /// <summary>Returns the paths from which a name in braces takes such a value, if the rule reads it.</summary>
    private IEnumerable<HandlerPath> WithReadValue(Rule rule, CompiledCondition ofPath, string pattern, Func<HandlerPath, bool> serves)
    {
        var template = new PathTemplate(pattern);
        var hasPathInKey = rule.Key.Any(part => part.Attribute == AttributeNames.Path);
        var read = hasPathInKey ? [.. template.Parameters] : template.Parameters.Intersect(RuleNames.ReadBy(rule)).ToList();
        if (read.Count == 0)
        {
            return [];
        }

        return
            from path in _paths.Where(serves)
            from pathBase in Bases
            where TakesMarker(pathBase + MarkedExampleOf(path))
            select path;

        bool TakesMarker(string example)
        {
            var parameters = new List<(string Name, string Value)>();
            template.Read(example, StringComparison.OrdinalIgnoreCase, parameters);
            var marked = parameters.Where(one => one.Value.Contains(Marker, StringComparison.Ordinal)).Select(one => one.Name).ToList();
            if (!marked.Intersect(read).Any())
            {
                return false;
            }

            // Conditions on the other names in braces may rule the handler out.
            var forAnyValue = rule with { Match = [.. rule.Match.Where(condition => !marked.Contains(condition.Attribute))] };
            var isMatch = RuleCoverage.TestOf(forAnyValue, ofPath, outline.Ignored);
            return isMatch(Spelling.OfValue(AttributeNames.Path, example, outline.Ignored));
        }
    }
}
