using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Builder.Extensions;
using Microsoft.AspNetCore.Http;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Throttle.AspNetCore.Pipelines;

/// <summary>Lists the steps of a pipeline that change the path or choose a branch. ASP.NET Core keeps no list of them.</summary>
/// <remarks>
/// It follows the finished pipeline from one middleware to the next. A Native AOT program hides most of these links, so the walk also
/// starts from each of the <see cref="BuilderParts"/>.
/// </remarks>
/// <param name="before">The parts on the way to this branch.</param>
/// <param name="limiter">The type of the middleware that limits requests.</param>
internal sealed class PipelineWalk(IEnumerable<object> before, Type limiter)
{
    private const BindingFlags OwnFields = BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly HashSet<object> _seen = new(before, ReferenceEqualityComparer.Instance);
    private bool _isRouted;
    private bool _isLimited;
    private bool _hasLimitedBranch;

    /// <summary>The steps in the order in which a request passes them.</summary>
    public List<PathStep> Steps { get; } = [];

    /// <summary>Whether the pipeline has a <c>Map</c> or a <c>MapWhen</c>, with steps or without.</summary>
    public bool HasBranch { get; private set; }

    public static PipelineWalk Of(IApplicationBuilder builder, RequestDelegate pipeline, Type limiter)
    {
        var walk = new PipelineWalk(before: [], limiter);
        foreach (var part in BuilderParts.Of(builder, limiter).Append(pipeline))
        {
            walk.Follow(part);
        }

        return walk;
    }

    [DynamicDependency(NonPublicFields, typeof(UsePathBaseMiddleware))]
    [DynamicDependency(NonPublicFields, typeof(MapMiddleware))]
    [DynamicDependency(NonPublicFields, typeof(MapWhenMiddleware))]
    [DynamicDependency(NonPublicNestedTypes, typeof(UseExtensions))]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Without the fields, the builder still shows its steps.")]
    private static FieldInfo[] FieldsOf(Type? type) => type is null
        ? []
        : [.. type.GetFields(OwnFields), .. FieldsOf(type.BaseType)];

    private static bool IsStep(FieldInfo field) => field.FieldType == typeof(MapOptions)
        || field.FieldType == typeof(MapWhenOptions)
        || (field.FieldType == typeof(PathString) && field.DeclaringType == typeof(UsePathBaseMiddleware));

    /// <summary><c>UseMiddleware</c> keeps some middleware as an object in a closure.</summary>
    private static bool MayLeadOn(FieldInfo field) => field.FieldType == typeof(RequestDelegate)
        || IsClosure(field.FieldType)
        || (field.FieldType == typeof(object) && IsClosure(field.DeclaringType!));

    private static bool IsClosure(Type type) => type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    private void Follow(object? part)
    {
        part = part is Delegate handler ? handler.Target : part;
        if (part is null || !_seen.Add(part))
        {
            return;
        }

        if (StepOf(part) is { } step)
        {
            HasBranch |= !step.IsBase;
            _hasLimitedBranch |= step.IsLimited;

            // Only a branch with steps of its own is worth a call of the application's condition.
            var matters = step.Prefix.HasValue || step.Branch is { Count: > 0 };
            if (matters && !Steps.Contains(step))
            {
                Steps.Add(step);
            }

            return;
        }

        // The builder shows the limiter by its type.
        _isLimited |= part.GetType() == limiter || Equals(part, limiter);
        _isRouted |= part.GetType().Namespace is "Microsoft.AspNetCore.Routing" or "Microsoft.AspNetCore.StaticFiles";
        var fields = FieldsOf(part.GetType());
        foreach (var field in fields.Where(IsStep).Concat(fields.Where(MayLeadOn)))
        {
            Follow(BuilderParts.ValueOf(field, part));
        }
    }

    private PathStep? StepOf(object part) => part switch
    {
        PathString prefix => new(prefix),
        MapWhenOptions map => BranchOf(PathString.Empty, map.Branch, map.Predicate),
        MapOptions { PreserveMatchedPathSegment: false } map => BranchOf(map.PathMatch, map.Branch, condition: null),
        MapOptions map => BranchOf(
            PathString.Empty,
            map.Branch,
            context => context.Request.Path.StartsWithSegments(map.PathMatch, StringComparison.OrdinalIgnoreCase)),
        _ => null,
    };

    private PathStep BranchOf(PathString prefix, RequestDelegate? start, Func<HttpContext, bool>? condition)
    {
        var walk = new PipelineWalk(_seen, limiter);
        walk.Follow(start);
        var isLimited = _isLimited || walk._isLimited || walk._hasLimitedBranch;
        return new(prefix, walk.Steps, condition) { IsRouted = walk._isRouted, IsLimited = isLimited };
    }
}
