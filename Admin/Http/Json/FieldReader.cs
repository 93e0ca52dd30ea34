using System.Text;
using System.Text.Json;
using Throttle.Core;

namespace Throttle.Server.Http;

/// <summary>Reads the fields of a JSON object from a list of known names. Unknown and repeated fields are errors that name the field.</summary>
internal static class FieldReader
{
    /// <summary>Moves to the value of the next field.</summary>
    /// <param name="reader">The reader, at the start of the object or the end of the previous value.</param>
    /// <param name="names">The names of the known fields, at most 32.</param>
    /// <param name="path">The path of the object: empty at the top level, otherwise ending in a dot.</param>
    /// <param name="seen">One bit for each field that has occurred; zero at the start.</param>
    /// <returns>The field's index in <paramref name="names"/>, or -1 at the end of the object.</returns>
    public static int Next(ref Utf8JsonReader reader, ReadOnlySpan<string> names, string path, ref uint seen)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.EndObject)
        {
            return -1;
        }

        for (var i = 0; i < names.Length; i++)
        {
            if (!reader.ValueTextEquals(names[i]))
            {
                continue;
            }

            if ((seen & (1u << i)) != 0)
            {
                throw new ApiProblemException(Repeated(path + names[i]));
            }

            seen |= 1u << i;
            reader.Read();
            return i;
        }

        throw new ApiProblemException(Unknown(path, reader.GetString()!, names));
    }

    /// <summary>Throws unless the value is an object.</summary>
    public static void RequireObject(ref Utf8JsonReader reader, string field)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw Invalid(ref reader, field, "a JSON object");
        }
    }

    /// <summary>Returns the value as a string, or throws.</summary>
    public static string GetText(ref Utf8JsonReader reader, string field, string allowed) =>
        reader.TokenType == JsonTokenType.String ? reader.GetString()! : throw Invalid(ref reader, field, allowed);

    /// <summary>Returns the value as a boolean, or throws.</summary>
    public static bool GetFlag(ref Utf8JsonReader reader, string field) => reader.TokenType switch
    {
        JsonTokenType.True => true,
        JsonTokenType.False => false,
        _ => throw Invalid(ref reader, field, "true or false"),
    };

    /// <summary>Returns the error for a value that is not allowed.</summary>
    public static ApiProblemException Invalid(
        ref Utf8JsonReader reader, string field, string allowed, string code = "invalid-field") =>
        new(ApiProblem.InvalidField(field, Describe(ref reader), allowed, code));

    /// <summary>Returns the text of a scalar as it was sent.</summary>
    public static string RawText(ref Utf8JsonReader reader) => Encoding.UTF8.GetString(reader.ValueSpan);

    private static string Describe(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.StartObject => "an object",
        JsonTokenType.StartArray => "an array",
        JsonTokenType.String => $"'{reader.GetString()}'",
        _ => RawText(ref reader),
    };

    /// <summary>Returns the error for a field that occurs twice.</summary>
    public static ApiProblem Repeated(string field) => new(400, "repeated-field", $"{field} is given twice; give it once.") { Field = field };

    /// <summary>Returns the error for an unknown field, which lists the known names.</summary>
    /// <param name="path">The path of the object: empty at the top level, otherwise ending in a dot.</param>
    /// <param name="name">The unknown name.</param>
    /// <param name="names">The known names.</param>
    public static ApiProblem Unknown(string path, string name, ReadOnlySpan<string> names)
    {
        var field = path + ApiProblem.Shorten(name);
        var known = string.Join(", ", names!);
        return new(400, "unknown-field", $"{field} is not known; use {known}.{Nearest.Hint(name, names.ToArray())}") { Field = field, Allowed = known };
    }
}
