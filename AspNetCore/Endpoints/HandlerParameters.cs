using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Finds the values that the handler of an endpoint binds.</summary>
internal static class HandlerParameters
{
    /// <summary>Returns the type to which a route value is bound; null if the handler has no such parameter or property.</summary>
    public static Type? TypeOf(Endpoint endpoint, string name)
    {
        var all = endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action ? OfAction(action) : OfDelegate(endpoint);
        return all.FirstOrDefault(bound => name.Equals(bound.Name, StringComparison.OrdinalIgnoreCase)).Type;
    }

    private static IEnumerable<(string? Name, Type? Type)> OfDelegate(Endpoint endpoint) =>
        from bound in endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
        let fromRoute = bound.ParameterInfo.GetCustomAttributes(inherit: true).OfType<IFromRouteMetadata>().FirstOrDefault()
        select ((string?)(fromRoute?.Name ?? bound.Name), (Type?)bound.ParameterInfo.ParameterType);

    private static IEnumerable<(string? Name, Type? Type)> OfAction(ActionDescriptor action)
    {
        var ofPage = (action as CompiledPageActionDescriptor)?.HandlerMethods.SelectMany(handler => handler.Parameters) ?? [];
        var all = (action.Parameters ?? []).Concat(action.BoundProperties ?? []).Concat(ofPage).ToList();
        var own = all.Select(bound => ((string?)(bound.BindingInfo?.BinderModelName ?? bound.Name), (Type?)bound.ParameterType));
        return own.Concat(all.SelectMany(bound => PropertiesOf(bound.ParameterType)));
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "MVC binds these properties, and cannot be trimmed.")]
    private static IEnumerable<(string? Name, Type? Type)> PropertiesOf(Type model) =>
        from property in model.GetProperties(BindingFlags.Public | BindingFlags.Instance)
        let fromRoute = property.GetCustomAttributes(inherit: true).OfType<IFromRouteMetadata>().FirstOrDefault()
        select ((string?)(fromRoute?.Name ?? property.Name), (Type?)property.PropertyType);
}
