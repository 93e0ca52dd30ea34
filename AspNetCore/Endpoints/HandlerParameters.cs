using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Finds the values that the handler of an endpoint binds.</summary>
internal static class HandlerParameters
{
    /// <summary>Returns the type to which a route value is bound; null if the handler has no such parameter or property.</summary>
    public static Type? TypeOf(Endpoint endpoint, string name) => AllOf(endpoint, name).FirstOrDefault()?.Type;

    /// <summary>Whether the handler takes a route value from a form, and from the query if the path lacks it.</summary>
    public static bool MayQuery(Endpoint endpoint, string name) => AllOf(endpoint, name).Any(bound => bound.Source is null);

    /// <summary>Whether the handler may take a value from the path. It does not if it binds that name only from the query.</summary>
    public static bool ReadsRoute(Endpoint endpoint, string name) =>
        AllOf(endpoint, name).Any(bound => bound.Source != BindingSource.Query);

    /// <summary>Returns the parameters and properties that take a value of this name.</summary>
    public static IEnumerable<BoundValue> AllOf(Endpoint endpoint, string name)
    {
        var all = endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action ? OfAction(action) : OfDelegate(endpoint);
        return all.Where(bound => name.Equals(bound.Name, StringComparison.OrdinalIgnoreCase));
    }

    private static IEnumerable<BoundValue> OfDelegate(Endpoint endpoint) =>
        from bound in endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
        let fromRoute = bound.ParameterInfo.GetCustomAttributes(inherit: true).OfType<IFromRouteMetadata>().FirstOrDefault()
        select new BoundValue(fromRoute?.Name ?? bound.Name, bound.ParameterInfo.ParameterType, BindingSource.Path, bound.ParameterInfo);

    private static IEnumerable<BoundValue> OfAction(ActionDescriptor action)
    {
        var ofPage = (action as CompiledPageActionDescriptor)?.HandlerMethods.SelectMany(handler => handler.Parameters) ?? [];
        var all = (action.Parameters ?? []).Concat(action.BoundProperties ?? []).Concat(ofPage);
        List<BoundValue> own =
        [
            .. from bound in all
               let binding = bound.BindingInfo
               select new BoundValue(binding?.BinderModelName ?? bound.Name, bound.ParameterType, binding?.BindingSource, MemberOf(bound)),
        ];
        return own.Concat(own.SelectMany(PropertiesOf));
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "MVC binds these properties, and cannot be trimmed.")]
    private static IEnumerable<BoundValue> PropertiesOf(BoundValue model) =>
        from property in model.Type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
        let attributes = property.GetCustomAttributes(inherit: true)
        let fromRoute = attributes.OfType<IFromRouteMetadata>().FirstOrDefault()
        let source = attributes.OfType<IBindingSourceMetadata>().FirstOrDefault()?.BindingSource ?? model.Source
        select new BoundValue(fromRoute?.Name ?? property.Name, property.PropertyType, source, property, model);

    private static ICustomAttributeProvider? MemberOf(ParameterDescriptor bound) => bound switch
    {
        IParameterInfoParameterDescriptor parameter => parameter.ParameterInfo,
        IPropertyInfoParameterDescriptor property => property.PropertyInfo,
        _ => null,
    };
}
