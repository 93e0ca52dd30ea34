using System.Reflection;
using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>A parameter or a property of a handler.</summary>
/// <param name="Name">The name under which a request has its value.</param>
/// <param name="Type">Its type.</param>
/// <param name="Source">The part of a request that has the value. With null, the form comes first, then the route, then the query.</param>
/// <param name="Member">Its declaration; null if that is unknown.</param>
/// <param name="Owner">The model whose property it is; null for none.</param>
internal sealed record BoundValue(
    string Name, Type Type, BindingSource? Source, ICustomAttributeProvider? Member, BoundValue? Owner = null);
