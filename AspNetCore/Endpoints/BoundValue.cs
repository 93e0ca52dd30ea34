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

    /// <summary>Returns the value that MVC leaves if a request has none, or null. A property's initializer is not known here.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The default of a value type needs no constructor.")]
    public string? FindDefault()
    {
        if (Member is ParameterInfo { HasDefaultValue: true, DefaultValue: { } declared })
        {
            return TextOf(declared);
        }

        // The text of any other type is the application's code, and need not be a value of a path.
        var hasZero = RouteValueForms.HasForm(Type);
        return hasZero ? TextOf(RuntimeHelpers.GetUninitializedObject(Type)) : null;
    }

    private static string? TextOf(object value) => Convert.ToString(value, CultureInfo.InvariantCulture);
}
