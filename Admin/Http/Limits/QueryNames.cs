using System.Globalization;
using Microsoft.AspNetCore.Http;
using Throttle.Core.Fields;

namespace Throttle.Server.Http;

/// <summary>Checks the names in a query, and reads numbers. An unknown or repeated name is an error that names it.</summary>
internal static class QueryNames
{
    /// <summary>Throws unless each name in the query is known, occurs only once, and is not also part of the path.</summary>
    public static void Check(HttpRequest request, string[] names)
    {
        foreach (var (name, values) in request.Query)
        {
            if (values.Count > 1 || request.RouteValues[name] is string { Length: > 0 })
            {
                throw new ApiProblemException(FieldReader.Repeated(name));
            }

            if (!names.Contains(name, StringComparer.Ordinal))
            {
                throw new ApiProblemException(Unknown(name, names));
            }
        }
    }

    /// <summary>Reads a whole number, both bounds inclusive; null if the text is null.</summary>
    /// <exception cref="ApiProblemException">The text is another one.</exception>
    public static long? Number(string name, string? text, long min, long max) =>
        text is null ? null
        : WholeNumbers.TryParse(text, out var number) && number >= min && number <= max ? number
        : throw new ApiProblemException(ApiProblem.InvalidField(
            name, $"'{text}'", string.Create(CultureInfo.InvariantCulture, $"a whole number, {min} to {max}")));

    private static ApiProblem Unknown(string name, string[] names)
    {
        var (field, known) = (ApiProblem.Shorten(name), string.Join(", ", names));
        return new(400, "unknown-field", $"{field} in the query is not known; {(names.Length == 0 ? "this endpoint has no query" : $"use {known}")}.")
        {
            Field = field,
            Allowed = names.Length == 0 ? null : known,
        };
    }
}
