using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// A Razor page is one endpoint for its form and for the form's handler. If it names a rule for POST, a look at the form is not meant.
/// </summary>
internal sealed class PageRules(RulesInForce rules, ServerComparison server)
{
    /// <summary>Whether a GET of a page skips a rule that the page names. It runs in the process that has the rules.</summary>
    /// <param name="set">The rules in force.</param>
    /// <param name="id">The id of the named rule.</param>
    /// <param name="handlerMethods">The HTTP methods of the page's handlers.</param>
    public static bool IsForOtherHandler(RuleSet set, string id, IEnumerable<string> handlerMethods)
    {
        var index = set.IndexOf(id);
        if (index < 0)
        {
            return false;
        }

        var ofMethod = set.Rules[index].Match.FirstOrDefault(one => one is { Attribute: AttributeNames.Method, Patterns.Count: > 0 });
        if (ofMethod is null || ofMethod.Patterns.Any(method => method.Contains('*', StringComparison.Ordinal)))
        {
            return false;
        }

        bool IsMeant(string method) =>
            ofMethod.Patterns.Contains(method, StringComparer.OrdinalIgnoreCase) == (ofMethod.Kind == ConditionKind.Matches);

        var countsLooks = ofMethod.Kind == ConditionKind.Matches ? ofMethod.Patterns.Any(IsLook) : IsMeant(HttpMethods.Get);
        return !countsLooks && handlerMethods.Any(method => !IsLook(method) && IsMeant(method));
    }

    /// <summary>Completes when <see cref="ForMethod"/> can answer for a request, or the server has not answered in time.</summary>
    public Task WhenKnownAsync(HttpContext context, string?[] named) =>
        FindViewedPage(context, named) is null ? Task.CompletedTask : server.StartAsync();

    /// <summary>Leaves out the named rules that are for another handler of a page. Without any, the matching rules apply.</summary>
    public string?[] ForMethod(HttpContext context, string?[] named) =>
        FindViewedPage(context, named) is { } page ? ForLook(page, named) : named;

    private static bool IsLook(string method) => HttpMethods.IsGet(method) || HttpMethods.IsHead(method);

    /// <returns>Null unless the request is a look at a page that names rules.</returns>
    private static CompiledPageActionDescriptor? FindViewedPage(HttpContext context, string?[] named)
    {
        if (named is [] or [null] || !IsLook(context.Request.Method))
        {
            return null;
        }

        return context.GetEndpoint()?.Metadata.GetMetadata<CompiledPageActionDescriptor>();
    }

    private string?[] ForLook(CompiledPageActionDescriptor page, string?[] named)
    {
        var kept = Array.FindAll(named, id => id is null || !IsSkipped(page, id));
        return kept.Length == 0 ? [null] : kept;
    }

    private bool IsSkipped(CompiledPageActionDescriptor page, string id)
    {
        if (rules.Current is { } set)
        {
            return IsForOtherHandler(set, id, EndpointOutlines.MethodsOf(page));
        }

        return server.Findings.Skipped.Contains((page.RelativePath, id));
    }
}
