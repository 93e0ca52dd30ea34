using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>A parameter or a property of a handler.</summary>
/// <param name="Name">The name under which a request has its value.</param>
/// <param name="Type">Its type.</param>
/// <param name="Source">The part of a request that has the value. With null, the form comes first, then the route, then the query.</param>
/// <param name="Member">Its declaration; null if that is unknown.</param>
/// <param name="Owner">The model whose property it is; null for none.</param>
internal sealed record BoundValue(
    string Name, Type Type, BindingSource? Source, ICustomAttributeProvider? Member, BoundValue? Owner = null)
{
    public bool MayReadRoute => Source is null || Source == BindingSource.Path;

    /// <summary>Whether the value has a default that <see cref="FindDefault"/> cannot tell.</summary>
    public bool HasUnknownDefault => Initial switch
    {
        { IsComputed: true } => true,
        { Value: null or "" } => false,
        { Value: var value } => RouteValueForms.FindText(value) is null,
    };

    private InitialValue Initial =>
        RuntimeFeature.IsDynamicCodeSupported && Member is PropertyInfo property ? InitialValue.Of(property) : default;

    /// <summary>Returns the value that MVC leaves if a request has none; null if that is null or unknown.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The default of a value type needs no constructor.")]
    public string? FindDefault()
    {
        var initial = Initial;
        if (initial.IsComputed)
        {
            return null;
        }

        var declared = Member is ParameterInfo { HasDefaultValue: true } parameter ? parameter.DefaultValue : initial.Value;
        if (declared is null && RouteValueForms.HasForm(Type))
        {
            declared = RuntimeHelpers.GetUninitializedObject(Type);
        }

        return RouteValueForms.FindText(declared);
    }
}
