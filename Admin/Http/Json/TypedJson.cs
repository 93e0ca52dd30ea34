using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Throttle.Server.Http;

/// <summary>
/// Reads bodies with the serializer. If the serializer refuses a body, the error names the field, the value and the allowed values. The
/// serializer itself names at most the field, so a refused body is searched once more.
/// </summary>
internal static class TypedJson
{
    /// <summary>The members of a type that have a range or a limited length.</summary>
    private static readonly ConditionalWeakTable<JsonTypeInfo, (JsonPropertyInfo Property, ValidationAttribute Limit)[]> Limited = new();

    /// <summary>Reads a body, and checks the <see cref="RangeAttribute"/> and <see cref="StringLengthAttribute"/> of its members.</summary>
    /// <exception cref="ApiProblemException">The body does not have this type.</exception>
    /// <exception cref="JsonException">The body is not JSON.</exception>
    public static T Read<T>(ReadOnlySpan<byte> utf8, JsonTypeInfo<T> type)
        where T : notnull
    {
        T? body;
        try
        {
            body = JsonSerializer.Deserialize(utf8, type);
        }
        catch (JsonException refused)
        {
            using var document = JsonDocument.Parse(utf8.ToArray());
            throw new ApiProblemException(FaultOf(document.RootElement, type, "", refused.Path) ?? Invalid("", Show(document.RootElement), "a JSON object"));
        }

        if (body is null)
        {
            throw new ApiProblemException(Invalid("", "null", "a JSON object"));
        }

        foreach (var (property, limit) in Limited.GetValue(type, FindLimited))
        {
            if (property.Get!(body) is { } value && !IsWithin(limit, value))
            {
                throw new ApiProblemException(Invalid(property.Name, value is string text ? $"'{text}'" : $"{value}", AllowedFor(property)));
            }
        }

        return body;
    }

    private static (JsonPropertyInfo Property, ValidationAttribute Limit)[] FindLimited(JsonTypeInfo type) =>
        [.. type.Properties.Select(property => (property, LimitOf(property)!)).Where(limited => limited.Item2 is not null)];

    private static ValidationAttribute? LimitOf(JsonPropertyInfo property) => Attribute<ValidationAttribute>(property);

    /// <summary>
    /// Whether a value is within its limit. The attribute itself compares whole numbers as floating point, which is inexact above 2^53.
    /// </summary>
    private static bool IsWithin(ValidationAttribute limit, object value) => (limit, value) switch
    {
        (RangeAttribute range, long number) => number >= Whole(range.Minimum) && number <= Whole(range.Maximum),
        _ => limit.IsValid(value),
    };

    /// <summary>Returns the bound of a range of whole numbers.</summary>
    public static long Whole(object bound) => Convert.ToInt64(bound, CultureInfo.InvariantCulture);

    /// <summary>Returns the first fault of a value that the serializer refused.</summary>
    /// <param name="value">The value.</param>
    /// <param name="type">The expected type.</param>
    /// <param name="path">The path of the value, such as <c>entries[3]</c>; empty for the body.</param>
    /// <param name="refused">The path at which the serializer stopped.</param>
    private static ApiProblem? FaultOf(JsonElement value, JsonTypeInfo type, string path, string? refused) => (type.Kind, value.ValueKind) switch
    {
        (JsonTypeInfoKind.Object, JsonValueKind.Object) => FaultOfMembers(value, type, path.Length == 0 ? "" : path + ".", refused),
        (JsonTypeInfoKind.Object, _) => Invalid(path, Show(value), "a JSON object"),
        (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => value.EnumerateArray()
            .Select((item, i) => FaultOf(item, type.Options.GetTypeInfo(type.ElementType!), string.Create(CultureInfo.InvariantCulture, $"{path}[{i}]"), refused))
            .FirstOrDefault(fault => fault is not null),
        (JsonTypeInfoKind.Enumerable, _) => Invalid(path, Show(value), "an array"),
        _ => null,
    };

    private static ApiProblem? FaultOfMembers(JsonElement body, JsonTypeInfo type, string path, string? refused)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var member in body.EnumerateObject())
        {
            var property = type.Properties.FirstOrDefault(known => string.Equals(known.Name, member.Name, StringComparison.Ordinal));
            var fault = property is null ? FieldReader.Unknown(path, member.Name, [.. type.Properties.Select(known => known.Name)])
                : !seen.Add(member.Name) ? FieldReader.Repeated(path + member.Name)
                : FaultOfMember(member.Value, property, path + member.Name, refused);
            if (fault is not null)
            {
                return fault;
            }
        }

        return type.Properties.FirstOrDefault(known => known.AssociatedParameter is { HasDefaultValue: false } && !seen.Contains(known.Name)) is { } missing
            ? new ApiProblem(400, "missing-field", $"{path}{missing.Name} is missing; use {AllowedFor(missing)}.") { Field = path + missing.Name }
            : null;
    }

    private static ApiProblem? FaultOfMember(JsonElement value, JsonPropertyInfo property, string path, string? refused)
    {
        var isForbiddenNull = value.ValueKind == JsonValueKind.Null && property.AssociatedParameter?.IsNullable != true;
        return isForbiddenNull || string.Equals(refused, $"$.{path}", StringComparison.Ordinal) ? Invalid(path, Show(value), AllowedFor(property))
            : value.ValueKind == JsonValueKind.Null || property.CustomConverter is not null ? null
            : FaultOf(value, property.Options.GetTypeInfo(property.PropertyType), path, refused);
    }

    private static ApiProblem Invalid(string path, string shown, string allowed) => ApiProblem.InvalidField(path.Length == 0 ? "body" : path, shown, allowed);

    /// <summary>Formats a value for messages: strings in single quotes, and objects and arrays without their content.</summary>
    private static string Show(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "an array",
        JsonValueKind.String => $"'{value.GetString()}'",
        _ => value.GetRawText(),
    };

    private static string AllowedFor(JsonPropertyInfo property) => LimitOf(property) switch
    {
        RangeAttribute range when property.PropertyType == typeof(decimal) => string.Create(CultureInfo.InvariantCulture, $"a number from {range.Minimum} to {range.Maximum}"),
        RangeAttribute range => string.Create(CultureInfo.InvariantCulture, $"a whole number, {Whole(range.Minimum)} to {Whole(range.Maximum)}"),
        StringLengthAttribute length => string.Create(CultureInfo.InvariantCulture, $"{length.MinimumLength} to {length.MaximumLength} characters"),
        _ => Attribute<JsonConverterAttribute>(property)?.ConverterType is { } converter ? ((IValueConverter)Activator.CreateInstance(converter)!).Allowed
            : property.PropertyType == typeof(string) ? "a string"
            : property.PropertyType == typeof(bool) ? "true or false"
            : property.PropertyType == typeof(long) ? "a whole number, 0 to 9223372036854775807"
            : "a value of another type",
    };

    private static T? Attribute<T>(JsonPropertyInfo property)
        where T : Attribute => property.AttributeProvider?.GetCustomAttributes(typeof(T), inherit: false) is [T attribute, ..] ? attribute : null;
}
