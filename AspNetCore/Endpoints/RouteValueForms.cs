using System.Globalization;
using System.Numerics;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Gives a typed route value one spelling: a handler cannot tell <c>007</c> and <c>+7</c> from <c>7</c>.</summary>
/// <remarks>Each form returns a text that is not of its type unchanged.</remarks>
internal static class RouteValueForms
{
    private static readonly string[] HexPrefixes = ["0x", "&h", "#"];

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    /// <summary>Returns the form for a parameter; null if each text is another value.</summary>
    /// <param name="parameter">The parameter of a route.</param>
    /// <param name="bound">The type to which the handler binds it; null if that is unknown.</param>
    public static Func<string, string>? Of(RoutePatternParameterPart parameter, Type? bound)
    {
        if (ApiVersions.IsIn(parameter))
        {
            return ApiVersions.ShortFormOf;
        }

        return TypesOf(parameter, bound).Select(Of).FirstOrDefault(form => form is not null);
    }

    /// <summary>Whether a type has a form. These are value types that cannot be null.</summary>
    public static bool HasForm(Type type) => Of(type) is not null;

    /// <summary>Whether <see cref="FindText"/> can write the values of a type.</summary>
    public static bool HasText(Type type) =>
        type == typeof(string) || type == typeof(char) || HasForm(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>Returns the one spelling of a value; null for an empty text, and for a type without a form.</summary>
    public static string? FindText(object? value)
    {
        if (value is string or char)
        {
            return value is "" ? null : $"{value}";
        }

        var form = value is null ? null : Of(value.GetType());
        return form?.Invoke(Convert.ToString(value, Invariant)!);
    }

    /// <summary>Whether the values of a parameter are names in any case.</summary>
    public static bool HasNames(RoutePatternParameterPart parameter, Type? bound) =>
        TypesOf(parameter, bound).Any(type => type.IsEnum || type == typeof(bool));

    private static IEnumerable<Type> TypesOf(RoutePatternParameterPart parameter, Type? bound)
    {
        var types = parameter.ParameterPolicies.Select(policy => TypeOf(policy.Content)).Prepend(bound).OfType<Type>();
        return types.Select(type => Nullable.GetUnderlyingType(type) ?? type);
    }

    private static Type? TypeOf(string? constraint) => constraint?.Split('(')[0].ToUpperInvariant() switch
    {
        "INT" or "LONG" or "MIN" or "MAX" or "RANGE" => typeof(long),
        "DECIMAL" or "DOUBLE" or "FLOAT" => typeof(decimal),
        "GUID" => typeof(Guid),
        "BOOL" => typeof(bool),
        "DATETIME" => typeof(DateTime),
        _ => null,
    };

    private static Func<string, string>? Of(Type type) => Type.GetTypeCode(type) switch
    {
        _ when type.IsEnum => text => Enum.TryParse(type, text, ignoreCase: true, out var value) ? $"{value}" : text,
        _ when type == typeof(Guid) => text => Guid.TryParse(text, out var value) ? $"{value}" : text,
        _ when type == typeof(DateOnly) => text => DateOnly.TryParse(text, Invariant, out var value) ? $"{value:O}" : text,
        _ when type == typeof(TimeOnly) => text => TimeOnly.TryParse(text, Invariant, out var value) ? $"{value.ToTimeSpan()}" : text,
        _ when type == typeof(TimeSpan) => text => TimeSpan.TryParse(text, Invariant, out var value) ? $"{value}" : text,
        _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) => OfInstant,
        TypeCode.Boolean => text => bool.TryParse(text, out var value) ? $"{value}".ToLowerInvariant() : text,
        >= TypeCode.SByte and <= TypeCode.UInt64 => OfInteger,
        TypeCode.Single => OfRounded<float>,
        TypeCode.Double => OfRounded<double>,
        TypeCode.Decimal => OfFraction,
        _ => null,
    };

    private static string OfInteger(string text)
    {
        if (text is [>= '1' and <= '9', ..] && !text.AsSpan().ContainsAnyExceptInRange('0', '9'))
        {
            return text;
        }

        // MVC's binder also reads hexadecimal numbers.
        var trimmed = text.Trim();
        var prefix = Array.Find(HexPrefixes, prefix => trimmed.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
        var digits = prefix is null ? trimmed : $"0{trimmed[prefix.Length..]}";
        var style = prefix is null ? NumberStyles.Integer : NumberStyles.AllowHexSpecifier;
        return Int128.TryParse(digits, style, Invariant, out var value) ? value.ToString(Invariant) : text;
    }

    private static string OfFraction(string text) => decimal.TryParse(text, NumberStyles.Any, Invariant, out var value)
        ? value.ToString("0.############################", Invariant)
        : text;

    private static string OfRounded<T>(string text)
        where T : struct, IFloatingPointIeee754<T> =>
        T.TryParse(text, NumberStyles.Any, Invariant, out var value) ? value.ToString("R", Invariant) : text;

    private static string OfInstant(string text)
    {
        if (!DateTimeOffset.TryParse(text, Invariant, DateTimeStyles.AssumeUniversal, out var value))
        {
            return text;
        }

        var utc = value.UtcDateTime;
        return utc.ToString(utc.TimeOfDay == TimeSpan.Zero ? "yyyy-MM-dd" : "yyyy-MM-ddTHH:mm:ss.FFFFFFFZ", Invariant);
    }
}
