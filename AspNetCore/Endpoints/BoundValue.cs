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

    public bool MayHaveDefault => Member is PropertyInfo || FindDeclared() is not null;

    /// <summary>Returns the value that MVC leaves if a request has none, or null. For a property, it creates an instance.</summary>
    public string? FindDefault(IServiceProvider services)
    {
        if (Member is not PropertyInfo property || !InitialValue.TryRead(property, isOfModel: Owner is not null, services, out var initial))
        {
            return FindDeclared();
        }

        return TextOf(initial);
    }

    /// <summary>The text of a type without a form is the application's code, and need not be a value of a path.</summary>
    private static string? TextOf(object? value)
    {
        var hasText = value is string { Length: > 0 } or char || (value is not null && RouteValueForms.HasForm(value.GetType()));
        return hasText ? Convert.ToString(value, CultureInfo.InvariantCulture) : null;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The default of a value type needs no constructor.")]
    private string? FindDeclared()
    {
        if (Member is ParameterInfo { HasDefaultValue: true, DefaultValue: { } declared })
        {
            return TextOf(declared);
        }

        return RouteValueForms.HasForm(Type) ? TextOf(RuntimeHelpers.GetUninitializedObject(Type)) : null;
    }
}
