using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Builder.Extensions;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Options;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the prefixes of <c>UsePathBase</c>. A request without one reaches the same handler, and does not show it.</summary>
/// <remarks>
/// ASP.NET Core keeps no list of them. So this follows the finished pipeline from one middleware to the next, which also finds branches
/// that an application has built by itself. A Native AOT program hides those links, so <see cref="BuilderPathBases"/> searches, too.
/// </remarks>
internal sealed class PathBases(IOptions<ThrottleMiddlewareOptions> options) : IStartupFilter
{
    private const BindingFlags OwnFields = BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(pipeline =>
        {
            var ofPipeline = Find(pipeline, new(ReferenceEqualityComparer.Instance));
            options.Value.PathBases = [.. ofPipeline.Union(BuilderPathBases.Find(app))];
            return pipeline;
        });
        next(app);
    };

    private static IEnumerable<PathString> Find(object? step, HashSet<object> seen)
    {
        step = step is Delegate handler ? handler.Target : step;
        if (step is null || !seen.Add(step))
        {
            return [];
        }

        var fields = FieldsOf(step.GetType());
        var own = step is UsePathBaseMiddleware ? fields.Select(field => field.GetValue(step)).OfType<PathString>() : [];
        return [.. own, .. fields.Where(MayLeadOn).SelectMany(field => Find(field.GetValue(step), seen))];
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Without the fields, the builder still shows its prefixes.")]
    private static FieldInfo[] FieldsOf(Type? type) => type is null
        ? []
        : [.. type.GetFields(OwnFields), .. FieldsOf(type.BaseType)];

    /// <summary><c>UseMiddleware</c> keeps some middleware as an object in a closure.</summary>
    private static bool MayLeadOn(FieldInfo field) => field.FieldType == typeof(RequestDelegate)
        || field.FieldType == typeof(MapWhenOptions)
        || IsClosure(field.FieldType)
        || (field.FieldType == typeof(object) && IsClosure(field.DeclaringType!));

    private static bool IsClosure(Type type) => type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);
}
