using System.Diagnostics.CodeAnalysis;
using System.Globalization;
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

    /// <summary>The default that a parameter declares, as a text; null if it has none.</summary>
    public string? DeclaredDefault => Member is ParameterInfo { HasDefaultValue: true, DefaultValue: { } value } ? TextOf(value) : null;

    /// <summary>Returns the value that MVC leaves if a request has none, or null. A property's initializer is not known here.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The default of a value type needs no constructor.")]
    public string? FindDefault()
    {
        var isNullable = !Type.IsValueType || Nullable.GetUnderlyingType(Type) is not null;
        return DeclaredDefault ?? (isNullable ? null : TextOf(RuntimeHelpers.GetUninitializedObject(Type)));
    }

    private static string? TextOf(object value) => Convert.ToString(value, CultureInfo.InvariantCulture);
}
