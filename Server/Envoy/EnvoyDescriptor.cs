using System.Globalization;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;

namespace Throttle.Server.Envoy;

/// <summary>One descriptor of a request.</summary>
/// <param name="Entries">The descriptor's entries, in order.</param>
/// <param name="Limit">The limit in the request, which overrides the configuration; null for none.</param>
/// <param name="HitsAddend">The descriptor's own hits; 0 takes nothing. Null uses the request's value.</param>
/// <param name="IsNegative">Whether the hits are given back instead of taken.</param>
internal sealed record EnvoyDescriptor(EnvoyEntry[] Entries, EnvoyLimit? Limit = null, ulong? HitsAddend = null, bool IsNegative = false)
{
    /// <summary>The attribute that holds the domain.</summary>
    private const string DomainName = "domain";

    /// <summary>The reading of an ambiguous path that this descriptor stands for, from 0.</summary>
    public int Reading { get; init; }

    /// <summary>Normal entries that take the place of the written ones, in the spelling of a configuration; null for none.</summary>
    public EnvoyEntry[]? Respelled { get; init; }

    /// <summary>Whether the descriptor is a further reading of one that the proxy sent.</summary>
    public bool IsAdded { get; init; }

    /// <summary>Returns the attribute names of a descriptor's keys, and last that of the domain. A repeated key is <c>key.2</c>, then <c>key.3</c>.</summary>
    public static List<string> NamesOf(IEnumerable<string> keys)
    {
        var names = new List<string>();
        foreach (var key in keys.Append(DomainName))
        {
            var name = key;
            for (var n = 2; names.Contains(name); n++)
            {
                name = string.Create(CultureInfo.InvariantCulture, $"{key}.{n}");
            }

            names.Add(name);
        }

        return names;
    }

    /// <summary>Returns the number of ways in which applications read the entries, 1 or more.</summary>
    public int CountReadings(OtherSpellings spellings) =>
        Entries.Aggregate(1, (most, entry) => Math.Max(most, RequestReader.CountReadings(entry.Key, entry.Value, spellings)));

    /// <summary>Returns the entries in their normal form.</summary>
    public EnvoyEntry[] Normalize() =>
        Respelled?.ToArray()
        ?? Array.ConvertAll(Entries, entry => entry with { Value = RequestReader.ValueOf(entry.Key, entry.Value, Reading) });

    /// <summary>Returns the entries in their normal form, but with their queries and ports.</summary>
    public EnvoyEntry[] NormalizeWhole() =>
        Respelled ?? Array.ConvertAll(Entries, entry => entry with { Value = RequestReader.WholeValueOf(entry.Key, entry.Value, Reading) });
}
