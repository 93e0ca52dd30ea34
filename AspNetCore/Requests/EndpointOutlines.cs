using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core.Outlines;

namespace Throttle.AspNetCore.Requests;

/// <summary>Describes the endpoints of an application as plain data.</summary>
internal static class EndpointOutlines
{
    // Stands for the base that a proxy sets, which only requests show.
    private const string AnyPrefix = "/~";

    public static ApplicationOutline Of(IReadOnlyList<Endpoint> endpoints, ThrottleMiddlewareOptions options)
    {
        var routes = endpoints.OfType<RouteEndpoint>().Where(AsksMatchingRules);
        var handlers = routes.GroupBy(HandlerOf).Select(handler => handler.SelectMany(EndpointPaths.Of).ToArray()).ToList();
        var pathBases = options.PathBases.All.Select(pathBase => pathBase.Value!);
        pathBases = options.TrustsForwardedPrefix ? pathBases.Append(AnyPrefix) : pathBases;
        var branches = options.Branches.Select(PathsOfBranch);
        return new([.. WorthComparing(handlers), .. branches], [.. PagesOf(endpoints)], [.. pathBases], options.Ignored);
    }

    /// <summary>Returns the HTTP methods of a page's handlers.</summary>
    public static IEnumerable<string> MethodsOf(CompiledPageActionDescriptor page) =>
        page.HandlerMethods.Select(handler => handler.HttpMethod);

    /// <summary>Returns the handlers that a rule can miss, and the others whose path looks like one of these with a value.</summary>
    private static IEnumerable<HandlerPath[]> WorthComparing(List<HandlerPath[]> handlers)
    {
        var patterns = handlers.Where(NamedValues.CanBeMissed).SelectMany(paths => paths, (_, path) => path.Pattern)
            .Where(NamedValues.CanBeNamed)
            .ToLookup(DepthOf);
        return handlers.Where(paths => NamedValues.CanBeMissed(paths) || IsRival(paths[0].Example));

        bool IsRival(string example) => patterns[DepthOf(example)].Any(pattern => NamedValues.Takes(pattern, example));

        static int DepthOf(string path) => path.AsSpan().Count('/');
    }

    private static HandlerPath[] PathsOfBranch(PathString prefix)
    {
        var root = new HandlerPath($"Map(\"{prefix.Value}\")", prefix.Value!, prefix.Value!, Values: 0, [], ReadsQuery: false, []);
        return [root, root with { Pattern = $"{root.Pattern}/**", Example = $"{root.Example}/~", Values = 1 }];
    }

    private static IEnumerable<PageOutline> PagesOf(IReadOnlyList<Endpoint> endpoints) =>
        from endpoint in endpoints
        let page = endpoint.Metadata.GetMetadata<CompiledPageActionDescriptor>()
        where page is not null
        from rule in RulesOf(endpoint).OfType<string>()
        group (Page: page, Rule: rule) by page.RelativePath into named
        let rules = named.Select(one => one.Rule).Distinct(StringComparer.Ordinal)
        let methods = MethodsOf(named.First().Page).Distinct(StringComparer.OrdinalIgnoreCase)
        select new PageOutline(named.Key, [.. rules], [.. methods]);

    private static string?[] RulesOf(Endpoint endpoint) => NamedRules.Of(endpoint.Metadata.GetMetadata<IThrottleMetadata>());

    private static bool AsksMatchingRules(RouteEndpoint endpoint) =>
        endpoint.Metadata.GetMetadata<ISuppressMatchingMetadata>()?.SuppressMatching != true && RulesOf(endpoint).Contains(null);

    /// <summary>An action, a page or a component can have several routes. One delegate may serve different purposes.</summary>
    private static object HandlerOf(RouteEndpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { } action)
        {
            return (action.ControllerTypeInfo, action.MethodInfo);
        }

        object? page = endpoint.Metadata.GetMetadata<PageActionDescriptor>()?.RelativePath;
        return page ?? endpoint.Metadata.GetMetadata<ComponentTypeMetadata>()?.Type ?? (object)endpoint;
    }
}
