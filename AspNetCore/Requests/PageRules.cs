using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// A Razor page is one endpoint for its form and for the form's handler. If it names a rule for POST, a look at the form is not meant.
/// </summary>
internal static class PageRules
{
    /// <summary>Leaves out the named rules that are for another handler of a page. Without any, the matching rules apply.</summary>
    public static string?[] ForMethod(HttpContext context, string?[] named, RulesInForce rules)
    {
        var isLook = named is not ([] or [null]) && (HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method));
        if (!isLook || context.GetEndpoint()?.Metadata.GetMetadata<CompiledPageActionDescriptor>() is not { } page || rules.Current is not { } set)
        {
            return named;
        }

        var kept = Array.FindAll(named, id => id is null || set.IndexOf(id) < 0 || !IsForOtherHandler(set.Rules[set.IndexOf(id)], page));
        return kept.Length == 0 ? [null] : kept;
    }

    private static bool IsForOtherHandler(Rule rule, CompiledPageActionDescriptor page)
    {
        var methods = rule.Match.FirstOrDefault(condition => condition is { Attribute: AttributeNames.Method, Kind: ConditionKind.Matches })?.Patterns;
        return methods is not null
            && !methods.Any(method => HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || method.Contains('*', StringComparison.Ordinal))
            && page.HandlerMethods.Any(handler => methods.Contains(handler.HttpMethod, StringComparer.OrdinalIgnoreCase));
    }
}
