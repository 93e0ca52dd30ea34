using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Many handlers read only the first line of a header. So a further line must not give a client another bucket.</summary>
internal static class HeaderLines
{
    /// <summary>Adds the first line as the alias for keys, and the last one for conditions, if an attribute has several lines.</summary>
    /// <param name="aliases">The aliases so far; null for none.</param>
    /// <param name="attributes">The attributes of the request.</param>
    /// <param name="headers">Its headers.</param>
    /// <param name="header">The name of the header.</param>
    /// <param name="name">The name of the attribute; null for that of the header in lower case.</param>
    /// <returns><see cref="OtherSpellings.AliasesInKeys"/> if it has.</returns>
    public static OtherSpellings AddTo(
        ref List<(string Name, string Value)>? aliases,
        in Attributes attributes,
        IHeaderDictionary headers,
        string header,
        string? name = null)
    {
        var lines = headers[header];
        if (lines is not [{ Length: > 0 } first, _, ..])
        {
            return OtherSpellings.None;
        }

        // The application may have made the attribute itself.
        name ??= header.ToLowerInvariant();
        if (attributes.Find(name) != lines.ToString())
        {
            return OtherSpellings.None;
        }

        aliases ??= [];
        foreach (var line in (ReadOnlySpan<string>)[first, lines[^1] ?? ""])
        {
            aliases.Add((name, AuthScheme.IsIn(header) ? AuthScheme.Respell(line) : line));
        }

        return OtherSpellings.AliasesInKeys;
    }
}
