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
        if (named is [] or [null] || !IsLook(context.Request.Method))
        {
            return named;
        }

        var page = context.GetEndpoint()?.Metadata.GetMetadata<CompiledPageActionDescriptor>();
        if (page is null || rules.Current is not { } set)
        {
            return named;
        }

        var kept = Array.FindAll(named, id => id is null || set.IndexOf(id) < 0 || !IsForOtherHandler(set.Rules[set.IndexOf(id)], page));
        return kept.Length == 0 ? [null] : kept;
    }

    private static bool IsLook(string method) => HttpMethods.IsGet(method) || HttpMethods.IsHead(method);

    private static bool IsForOtherHandler(Rule rule, CompiledPageActionDescriptor page)
    {
        var ofMethod = rule.Match.FirstOrDefault(one => one is { Attribute: AttributeNames.Method, Kind: ConditionKind.Matches });
        var methods = ofMethod?.Patterns;
        return methods is not null
            && !methods.Any(method => IsLook(method) || method.Contains('*', StringComparison.Ordinal))
            && page.HandlerMethods.Any(handler => methods.Contains(handler.HttpMethod, StringComparer.OrdinalIgnoreCase));
    }
}
