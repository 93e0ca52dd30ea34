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
/// <param name="writers">Each writes a value. The first text that is read back as that value counts.</param>
/// <param name="fields">The fields of the type.</param>
internal sealed class OwnTypeForm(Func<string, object?> read, List<Func<object, string?>> writers, FieldInfo[] fields)
{
    private const int MostLength = 1_000;
    private const int MostWrappers = 3;

    private volatile bool _hasRead;
    private volatile bool _hasWritten;

    /// <summary>Whether the type has read texts, and none of their values could be written.</summary>
    public bool IsUnwritten => _hasRead && !_hasWritten;

    /// <summary>Returns that of a type; null for a string, and for an enum without a converter of its own.</summary>
    public static OwnTypeForm? Of(Endpoint endpoint, Type? bound)
    {
        // Native AOT keeps no such code for reflection.
        if (!RuntimeFeature.IsDynamicCodeSupported || bound is null || bound == typeof(string))
        {
            return null;
        }

        // MVC prefers a converter, and minimal APIs use none.
        var type = Nullable.GetUnderlyingType(bound) ?? bound;
        var converter = endpoint.Metadata.GetMetadata<ActionDescriptor>() is null ? null : FindConverter(type);
        var read = converter is null ? FindParser(type) : converter.ConvertFromInvariantString;
        if (read is not null)
        {
            return new(read, [.. WritersOf(type, converter, MostWrappers)], FieldsOf(type));
        }

        // Only a binder reads this type. Its texts stay as they are, and count as unwritten.
        return type.IsEnum ? null : new(text => text, writers: [], fields: []);
    }

    /// <summary>Returns the one text of the value; the given text if no segment is known to have that value.</summary>
    public string Spell(string text)
    {
        if (Try(read, text) is not { } value)
        {
            return text;
        }

        foreach (var write in writers)
        {
            var own = Try(write, value);
            if (own == text || (IsSegment(own) && (value is Enum || IsSame(value, Try(read, own)))))
            {
                if (!_hasWritten)
                {
                    _hasWritten = true;
                }

                return own;
            }
        }

        _hasRead = true;
        return text;
    }

    /// <summary>A converter reports an invalid text by an exception. No fault of a type may fail the limit.</summary>
    private static TResult? Try<T, TResult>(Func<T, TResult?> code, T argument)
    {
        try
        {
            return code(argument);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return default;
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The type's parser sets these fields, so they are kept.")]
    private static FieldInfo[] FieldsOf(Type? type)
    {
        const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        return type is null ? [] : [.. type.GetFields(Own), .. FieldsOf(type.BaseType)];
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "An override of ToString is kept.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "MVC uses this converter, and cannot be trimmed.")]
    private static IEnumerable<Func<object, string?>> WritersOf(Type type, TypeConverter? converter, int depth)
    {
        // The text of a record, or the name of a type, would only make its converter throw.
        var toString = type.GetMethod(nameof(ToString), Type.EmptyTypes);
        var isInherited = toString?.DeclaringType == typeof(object) || toString?.DeclaringType == typeof(ValueType);
        if (!isInherited && toString?.IsDefined(typeof(CompilerGeneratedAttribute)) == false)
        {
            yield return value => Convert.ToString(value, CultureInfo.InvariantCulture);
        }

        if (converter?.GetType().GetMethods().Any(IsOwnConvertTo) == true)
        {
            yield return converter.ConvertToInvariantString;
        }

        var fields = Array.FindAll(FieldsOf(type), field => field.FieldType != typeof(bool));
        foreach (var field in fields.Where(field => RouteValueForms.HasText(field.FieldType)))
        {
            yield return value => RouteValueForms.FindText(field.GetValue(value));
        }

        // The wrapped value may have a type of its own, too.
        if (fields is [var only] && depth > 0 && !RouteValueForms.HasText(only.FieldType))
        {
            foreach (var write in WritersOf(only.FieldType, converter: null, depth - 1))
            {
                yield return value => write(only.GetValue(value)!);
            }
        }

        static bool IsOwnConvertTo(MethodInfo method) =>
            method.Name == nameof(TypeConverter.ConvertTo) && method.DeclaringType != typeof(TypeConverter);
    }

    private static bool IsSegment([NotNullWhen(true)] string? text) =>
        text is { Length: > 0 and <= MostLength } and not ("." or "..") && !text.Contains('/', StringComparison.Ordinal);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "MVC uses this converter, and cannot be trimmed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "MVC uses this converter, and cannot be trimmed.")]
    private static TypeConverter? FindConverter(Type type)
    {
        var converter = TypeDescriptor.GetConverter(type);
        var isOwn = converter.CanConvertFrom(typeof(string)) && converter.GetType() != typeof(EnumConverter);
        return isOwn ? converter : null;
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

    /// <summary>A class may have no equality of its own.</summary>
    private bool IsSame(object value, object? other)
    {
        if (other?.GetType() != value.GetType())
        {
            return false;
        }

        return Try(value.Equals, other) || Array.TrueForAll(fields, field => Equals(field.GetValue(value), field.GetValue(other)));
    }
}
