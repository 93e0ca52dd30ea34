using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The value that an action or a page gets if MVC cannot read a text. The handler runs all the same.</summary>
internal sealed class BindingFallback
{
    // Stands for null.
    private const string NoValue = "-";
    private const NumberStyles Fractions = NumberStyles.Float | NumberStyles.AllowThousands;

    private readonly List<BoundValue> _bound;
    private readonly Type _type;
    private readonly HandlerDefault? _default;
    private volatile StrongBox<bool>? _hasStandardBinders;

    private BindingFallback(List<BoundValue> bound, Type type, HandlerDefault? ofHandler)
    {
        _bound = bound;
        _type = type;
        _default = ofHandler;
    }

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    private TypeConverter Converter
    {
        [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "MVC uses this converter, and cannot be trimmed.")]
        [UnconditionalSuppressMessage("Trimming", "IL2077", Justification = "MVC uses this converter, and cannot be trimmed.")]
        get => field ??= TypeDescriptor.GetConverter(_type);
    }

    /// <summary>Returns that of a route value; null unless MVC binds it to one type only.</summary>
    public static BindingFallback? Of(Endpoint endpoint, string name)
    {
        // A Native AOT program has no MVC, and need not contain this class.
        if (!RuntimeFeature.IsDynamicCodeSupported || !RunsWithInvalidValues(endpoint))
        {
            return null;
        }

        var bound = HandlerParameters.AllOf(endpoint, name).Where(value => value.MayReadRoute).ToList();
        var types = bound.Select(value => Nullable.GetUnderlyingType(value.Type) ?? value.Type).Distinct();
        var ofHandler = HandlerDefault.Of(endpoint, name);

        // MVC reads a text of blanks as no value.
        return types.ToList() is [var type] && (type.IsValueType || (type == typeof(string) && ofHandler is not null))
            ? new(bound, type, ofHandler)
            : null;
    }

    /// <summary>Returns the spelling of that value; null if the text is readable, or if the application's own binder reads it.</summary>
    public string? FindFor(string text, HttpRequest request)
    {
        if (IsReadable(text))
        {
            return null;
        }

        _hasStandardBinders ??= new(_bound.TrueForAll(value => HasStandardBinder(value, request.HttpContext.RequestServices)));
        return _hasStandardBinders.Value ? _default?.FindFor(request) ?? NoValue : null;
    }

    /// <summary>An <c>[ApiController]</c> has a filter that answers 400 instead, whose type is not public.</summary>
    private static bool RunsWithInvalidValues(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action
        && action.FilterDescriptors?.Any(filter => filter.Filter.GetType().Name == "ModelStateInvalidFilterFactory") != true;

    private static bool HasStandardBinder(BoundValue value, IServiceProvider services)
    {
        var provider = services.GetRequiredService<IModelMetadataProvider>() as ModelMetadataProvider;
        var metadata = value.Member switch
        {
            ParameterInfo parameter => provider?.GetMetadataForParameter(parameter),
            PropertyInfo property => provider?.GetMetadataForProperty(property, property.PropertyType),
            _ => null,
        };
        if (metadata is not { BinderType: null })
        {
            return false;
        }

        var binder = services.GetRequiredService<IModelBinderFactory>().CreateBinder(new() { Metadata = metadata });
        var isStandard = binder.GetType().Assembly == typeof(IModelBinderFactory).Assembly;
        return isStandard && (value.Owner is null || HasStandardBinder(value.Owner, services));
    }

    private bool IsReadable(string text) => Type.GetTypeCode(_type) switch
    {
        _ when string.IsNullOrWhiteSpace(text) => false,
        TypeCode.Decimal => decimal.TryParse(text, Fractions, Invariant, out _),
        TypeCode.Single or TypeCode.Double => double.TryParse(text, Fractions, Invariant, out _),
        _ => IsConvertible(text),
    };

    private bool IsConvertible(string text)
    {
        if (!Converter.CanConvertFrom(typeof(string)))
        {
            return true;
        }

        try
        {
            // A number that an enum has no name for keeps its digits.
            var value = Converter.ConvertFromInvariantString(text);
            return value is not Enum || !Int128.TryParse($"{value}", Invariant, out _);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
