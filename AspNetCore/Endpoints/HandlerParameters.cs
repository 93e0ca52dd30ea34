using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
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
    /// <remarks>Beside a value from the route, the property of a model is a copy, which the handler compares with it.</remarks>
    public static bool MayQuery(Endpoint endpoint, string name)
    {
        var all = AllOf(endpoint, name).ToList();
        var hasRouteValue = all.Exists(bound => bound.Source == BindingSource.Path);
        return all.Exists(bound => bound.Source is null && (bound.Owner is null || !hasRouteValue));
    }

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
        let member = ConstructorParameterOf(model.Type, property.Name) ?? (ICustomAttributeProvider)property
        let attributes = member.GetCustomAttributes(inherit: true)
        where IsIncluded(model, property.Name) && !attributes.OfType<BindNeverAttribute>().Any()
        let fromRoute = attributes.OfType<IFromRouteMetadata>().FirstOrDefault()
        let source = attributes.OfType<IBindingSourceMetadata>().FirstOrDefault()?.BindingSource ?? model.Source
        select new BoundValue(fromRoute?.Name ?? property.Name, property.PropertyType, source, member, model);

    /// <summary>MVC binds a record by the parameters of its constructor.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "MVC calls this constructor, and cannot be trimmed.")]
    private static ParameterInfo? ConstructorParameterOf(Type model, string name) =>
        model.GetConstructors() is [var only] ? Array.Find(only.GetParameters(), parameter => parameter.Name == name) : null;

    private static bool IsIncluded(BoundValue model, string property)
    {
        var filter = model.Member?.GetCustomAttributes(inherit: true).OfType<BindAttribute>().FirstOrDefault();
        return filter is not { Include.Length: > 0 } || filter.Include.Contains(property, StringComparer.Ordinal);
    }

    private static ICustomAttributeProvider? MemberOf(ParameterDescriptor bound) => bound switch
    {
        IParameterInfoParameterDescriptor parameter => parameter.ParameterInfo,
        IPropertyInfoParameterDescriptor property => property.PropertyInfo,
        _ => null,
    };
}
