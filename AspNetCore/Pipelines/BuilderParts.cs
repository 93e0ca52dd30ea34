using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Builder.Extensions;
using Microsoft.AspNetCore.Http;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Throttle.AspNetCore.Pipelines;

/// <summary>Finds the path bases, branches and handlers that a pipeline's builder has collected.</summary>
/// <remarks>It reads only types of the framework, whose fields a Native AOT program keeps because of the attributes below.</remarks>
internal static class BuilderParts
{
    private const string OfMiddleware = "Microsoft.AspNetCore.Builder.UseMiddlewareExtensions.ReflectionMiddlewareBinder";
    private const string OfWebApplication = "Microsoft.AspNetCore.Builder.WebApplicationBuilder.WireSourcePipeline";

    /// <summary>The types that hold a builder or a part, themselves or in a nested type.</summary>
    private static readonly Type[] Owners =
    [
        typeof(ApplicationBuilder),
        typeof(WebApplication),
        typeof(WebApplicationBuilder),
        typeof(MapExtensions),
        typeof(MapWhenExtensions),
        typeof(RunExtensions),
        typeof(UseMiddlewareExtensions),
        typeof(UsePathBaseExtensions),
        typeof(UseWhenExtensions),
    ];

    /// <summary>Returns each part in the order of the calls: a prefix, the options of a branch, a handler, or the limiter's type.</summary>
    public static IEnumerable<object> Of(IApplicationBuilder builder, Type limiter) =>
        Find(builder, limiter, new(ReferenceEqualityComparer.Instance));

    /// <summary>Returns the value of a field; null if a Native AOT program knows the field, but has no code to read it.</summary>
    public static object? ValueOf(FieldInfo field, object part)
    {
        try
        {
            return field.GetValue(part);
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }

    private static IEnumerable<object> Find(object? part, Type limiter, HashSet<object> seen)
    {
        if (part is MapOptions or MapWhenOptions or RequestDelegate)
        {
            return [part];
        }

        if (part is IEnumerable<Func<RequestDelegate, RequestDelegate>> steps)
        {
            return steps.SelectMany(step => Find(step.Target, limiter, seen));
        }

        if (part is null || !Owners.Contains(OwnerOf(part)) || !seen.Add(part))
        {
            return [];
        }

        var values = ValuesOf(part);
        if (OwnerOf(part) == typeof(UsePathBaseExtensions))
        {
            return values.OfType<object>().Where(value => value is PathString);
        }

        if (values.OfType<Type>().Contains(limiter))
        {
            return [limiter];
        }

        // Outside a WebApplication, and in its branches, UsePathBase passes the prefix as an argument to UseMiddleware.
        if (values.OfType<Type>().Contains(typeof(UsePathBaseMiddleware)))
        {
            var arguments = values.OfType<object[]>().SelectMany(list => list);
            return arguments.Where(value => value is PathString);
        }

        return values.SelectMany(value => Find(value, limiter, seen));
    }

    private static Type OwnerOf(object part) => part.GetType().DeclaringType ?? part.GetType();

    [DynamicDependency(NonPublicFields, typeof(ApplicationBuilder))]
    [DynamicDependency(NonPublicFields, typeof(WebApplication))]
    [DynamicDependency(NonPublicFields, OfWebApplication, "Microsoft.AspNetCore")]
    [DynamicDependency(NonPublicFields, OfMiddleware, "Microsoft.AspNetCore.Http.Abstractions")]
    [DynamicDependency(NonPublicNestedTypes, typeof(MapExtensions))]
    [DynamicDependency(NonPublicNestedTypes, typeof(MapWhenExtensions))]
    [DynamicDependency(NonPublicNestedTypes, typeof(RunExtensions))]
    [DynamicDependency(NonPublicNestedTypes, typeof(UsePathBaseExtensions))]
    [DynamicDependency(NonPublicNestedTypes, typeof(UseWhenExtensions))]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The attributes keep the fields that are needed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2110", Justification = "The field with the type of a middleware is only read.")]
    private static object?[] ValuesOf(object part)
    {
        var fields = part.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        return Array.ConvertAll(fields, field => ValueOf(field, part));
    }
}
