using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Builder.Extensions;
using Microsoft.AspNetCore.Http;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the prefixes of <c>UsePathBase</c> among the steps that a pipeline's builder has collected.</summary>
/// <remarks>It reads only types of the framework, whose fields a Native AOT program keeps because of the attributes below.</remarks>
internal static class BuilderPathBases
{
    private const string OfMiddleware = "Microsoft.AspNetCore.Builder.UseMiddlewareExtensions.ReflectionMiddlewareBinder";
    private const string OfWebApplication = "Microsoft.AspNetCore.Builder.WebApplicationBuilder.WireSourcePipeline";

    /// <summary>The types that hold a builder or a prefix, themselves or in a nested type.</summary>
    private static readonly Type[] Owners =
    [
        typeof(ApplicationBuilder),
        typeof(WebApplication),
        typeof(WebApplicationBuilder),
        typeof(UseMiddlewareExtensions),
        typeof(UsePathBaseExtensions),
        typeof(UseWhenExtensions),
    ];

    public static IEnumerable<PathString> Find(IApplicationBuilder builder) => Find(builder, new(ReferenceEqualityComparer.Instance));

    private static IEnumerable<PathString> Find(object? part, HashSet<object> seen)
    {
        if (part is IEnumerable<Func<RequestDelegate, RequestDelegate>> steps)
        {
            return steps.SelectMany(step => Find(step.Target, seen));
        }

        if (part is null || !Owners.Contains(OwnerOf(part)) || !seen.Add(part))
        {
            return [];
        }

        var values = ValuesOf(part);
        if (OwnerOf(part) == typeof(UsePathBaseExtensions))
        {
            return values.OfType<PathString>();
        }

        // Outside a WebApplication, and in its branches, UsePathBase passes the prefix as an argument to UseMiddleware.
        if (values.OfType<Type>().Contains(typeof(UsePathBaseMiddleware)))
        {
            var arguments = values.OfType<object[]>().SelectMany(list => list);
            return arguments.OfType<PathString>();
        }

        return values.SelectMany(value => Find(value, seen));
    }

    private static Type OwnerOf(object part) => part.GetType().DeclaringType ?? part.GetType();

    [DynamicDependency(NonPublicFields, typeof(ApplicationBuilder))]
    [DynamicDependency(NonPublicFields, typeof(WebApplication))]
    [DynamicDependency(NonPublicFields, OfWebApplication, "Microsoft.AspNetCore")]
    [DynamicDependency(NonPublicFields, OfMiddleware, "Microsoft.AspNetCore.Http.Abstractions")]
    [DynamicDependency(NonPublicNestedTypes, typeof(UsePathBaseExtensions))]
    [DynamicDependency(NonPublicNestedTypes, typeof(UseWhenExtensions))]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The attributes keep the fields that are needed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2110", Justification = "The field with the type of a middleware is only read.")]
    private static object?[] ValuesOf(object part)
    {
        var fields = part.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        return Array.ConvertAll(fields, field => field.GetValue(part));
    }
}
