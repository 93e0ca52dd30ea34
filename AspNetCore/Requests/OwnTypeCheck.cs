using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Names a type of the application whose values cannot be written in one spelling, if a rule depends on them.</summary>
internal sealed class OwnTypeCheck(ThrottleMiddlewareOptions options, SetupLog log)
{
    // The rules with which each endpoint was last compared; null for those of a server.
    private readonly ConditionalWeakTable<EndpointForm, RuleSet?> _compared = [];

    public void Run(HttpContext context, in Attributes attributes, RuleSet? rules, string?[] asked)
    {
        if (options.ExactSpellings || EndpointForm.Of(context.GetEndpoint()) is not { UnwrittenValue: { } typed } form)
        {
            return;
        }

        if (_compared.TryGetValue(form, out var last) && last == rules)
        {
            return;
        }

        _compared.AddOrUpdate(form, rules);
        var sentence = $"Each spelling of the value '{typed.Name}' in '{form.Route}' has its own key. "
            + $"Give the type a ToString whose text its TryParse accepts, or add a constraint such as {{{typed.Name}:int}}";
        var path = attributes.Find(AttributeNames.Path) ?? "";
        if (rules is null)
        {
            log.Inform(sentence);
        }
        else if (rules.Rules.Any(rule => IsAsked(rule, asked, path) && (HasPathInKey(rule) || Names(rules, rule, form, typed))))
        {
            log.Warn(sentence);
        }
    }

    private static bool HasPathInKey(Rule rule) => rule.Key.Any(part => part.Attribute == AttributeNames.Path);

    private bool IsAsked(Rule rule, string?[] asked, string path)
    {
        if (rule.Mode == RuleMode.Off)
        {
            return false;
        }

        var mayMatch = !rule.OnlyByName && asked.Contains(null);
        return asked.Contains(rule.Id) || (mayMatch && (!HasPathInKey(rule) || Matches(rule, path)));
    }

    private bool Matches(Rule rule, string path) =>
        RuleCoverage.Compile(rule, AttributeNames.Path, options.Ignored)?.IsMatch(path) != false;

    /// <summary>Whether a pattern has one such value, or has a name in braces for it that the rule reads.</summary>
    private bool Names(RuleSet rules, Rule rule, EndpointForm form, TypedValue typed)
    {
        var parameters = rules.ParametersOf(rules.IndexOf(rule.Id));
        var segments = MisspelledValues.TypedSegmentsOf(rule, form, options).Where(found => found.Value == typed);
        return segments.Any(found => found.Segment is ['{', .. var name, '}'] ? parameters.Contains(name) : found.Segment != "*");
    }
}
