using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Gives a route value one spelling by the code of its type, as for a strongly typed id.</summary>
/// <param name="read">Reads a text as the handler will; null if it is invalid.</param>
internal sealed class OwnTypeForm(Func<string, object?> read)
{
    private const int MostLength = 1_000;

    /// <summary>Returns that of a type; null if the type has no such code.</summary>
    public static OwnTypeForm? Of(Endpoint endpoint, Type? bound)
    {
        // Native AOT keeps no such code for reflection.
        if (!RuntimeFeature.IsDynamicCodeSupported || bound is null || bound == typeof(string))
        {
            return null;
        }

        // MVC prefers a converter, and minimal APIs use none.
        var type = Nullable.GetUnderlyingType(bound) ?? bound;
        var read = endpoint.Metadata.GetMetadata<ActionDescriptor>() is null ? null : FindConverter(type);
        read ??= FindParser(type);
        return read is null ? null : new(read);
    }

    /// <summary>Returns the text that the value writes, if that is a segment with the same value; otherwise the given text.</summary>
    public string Spell(string text)
    {
        try
        {
            var value = read(text);
            var own = Convert.ToString(value, CultureInfo.InvariantCulture);
            if (own == text || !IsSegment(own))
            {
                return text;
            }

            return value is Enum || Equals(value, read(own)) ? own : text;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A converter reports an invalid text in this way.
            return text;
        }
    }

    private static bool IsSegment([NotNullWhen(true)] string? text) =>
        text is { Length: > 0 and <= MostLength } and not ("." or "..") && !text.Contains('/', StringComparison.Ordinal);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "MVC uses this converter, and cannot be trimmed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "MVC uses this converter, and cannot be trimmed.")]
    private static Func<string, object?>? FindConverter(Type type)
    {
        var converter = TypeDescriptor.GetConverter(type);
        var isOwn = converter.CanConvertFrom(typeof(string)) && converter.GetType() != typeof(EnumConverter);
        return isOwn ? converter.ConvertFromInvariantString : null;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The endpoint calls this method, so it is kept.")]
    private static Func<string, object?>? FindParser(Type type)
    {
        // An explicit implementation of IParsable has the name of its interface in front.
        var methods = type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.FlattenHierarchy)
            .Where(method => method.IsPublic ? method.Name == "TryParse" : method.Name.EndsWith(".TryParse", StringComparison.Ordinal))
            .ToList();
        if (methods.Find(method => Takes(method, typeof(string), typeof(IFormatProvider), type.MakeByRefType())) is { } withCulture)
        {
            return text => Parse(withCulture, [text, CultureInfo.InvariantCulture, null]);
        }

        var plain = methods.Find(method => Takes(method, typeof(string), type.MakeByRefType()));
        return plain is null ? null : text => Parse(plain, [text, null]);
    }

    private static bool Takes(MethodInfo method, params Type[] types) =>
        method.GetParameters().Select(parameter => parameter.ParameterType).SequenceEqual(types);

    private static object? Parse(MethodInfo tryParse, object?[] arguments) =>
        tryParse.Invoke(null, arguments) is true ? arguments[^1] : null;
}
