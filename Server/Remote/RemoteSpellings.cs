using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>Reads the fields of a request that say which spellings of its attributes count.</summary>
internal static class RemoteSpellings
{
    // An alias can be longer than its attribute, as a path with its base is.
    private const int MaxAliasLength = 2 * AttributeNames.MaxValueLength;
    private const int MaxAliases = 256;

    private const OtherSpellings Known =
        OtherSpellings.OfPaths | OtherSpellings.FixedBase | OtherSpellings.AliasesInKeys | OtherSpellings.ClaimedBase;

    /// <exception cref="ApiProblemException">A field is out of range.</exception>
    public static Attributes Read(Wire.AcquireRequest request, in Attributes attributes, string path)
    {
        if (request.IgnoredSpelling > (uint)(IgnoredSpelling.Names | IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash))
        {
            throw Invalid($"{path}ignored_spelling", $"{request.IgnoredSpelling}", "0 to 7");
        }

        if ((request.OtherSpellings & ~(uint)Known) != 0)
        {
            throw Invalid($"{path}other_spellings", $"{request.OtherSpellings}", "a sum of 1, 2, 4, 8, 32 and 64");
        }

        var read = request.IgnoredSpelling == 0 ? attributes : attributes.Ignoring((IgnoredSpelling)request.IgnoredSpelling);
        return read.WithSpellings((OtherSpellings)request.OtherSpellings, request.Aliases.Count == 0 ? [] : AliasesOf(request, path));
    }

    private static (string Name, string Value)[] AliasesOf(Wire.AcquireRequest request, string path)
    {
        if (request.Aliases.Count > MaxAliases)
        {
            throw Invalid($"{path}aliases", $"{request.Aliases.Count} aliases", $"0 to {MaxAliases}");
        }

        foreach (var alias in request.Aliases)
        {
            if (!request.Attributes.ContainsKey(alias.Name))
            {
                throw Invalid($"A name in {path}aliases", $"'{ShownText.Of(alias.Name)}'", "the name of an attribute");
            }

            if (alias.Value.Length > MaxAliasLength)
            {
                throw Invalid($"A value in {path}aliases", $"{alias.Value.Length} characters long", $"0 to {MaxAliasLength}");
            }
        }

        return [.. request.Aliases.Select(alias => (alias.Name, alias.Value))];
    }

    private static ApiProblemException Invalid(string field, string value, string allowed) =>
        new(ApiProblem.InvalidField(field, value, allowed));
}
