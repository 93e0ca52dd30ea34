using System.Text.Json.Nodes;
using Throttle.AspNetCore.Requests;

namespace Throttle.Server.Envoy;

/// <summary>One descriptor of a configuration: a key, an optional value, and the descriptors below it.</summary>
internal sealed class EnvoyNode
{
    /// <param name="key">The key; not empty.</param>
    /// <param name="value">The value, which can contain stars; empty for any value.</param>
    public EnvoyNode(string key, string value)
    {
        (Key, Value) = (key, value);
        Part = value.Length == 0 ? key : $"{key}_{value}";

        // The normal form must neither make a star of an escape, nor drop one.
        Pattern = RequestReader.WholeValueOf(key, value) is { Length: > 0 } normal && normal.AsSpan().Count('*') == value.AsSpan().Count('*') ? normal : value;
        NamesSpelling = Pattern.Length > 0 && !RequestReader.IsNormal(key, Pattern);
        SpansKey = key.Contains('*', StringComparison.Ordinal);
        IsWildcard = Part.Contains('*', StringComparison.Ordinal);
        Wildcard = SpansKey ? new EnvoyWildcard(Part) : IsWildcard ? new EnvoyWildcard(Pattern) : null;
    }

    public string Key { get; }

    public string Value { get; }

    /// <summary>The key and the value, joined in the same way as in Envoy's names.</summary>
    public string Part { get; }

    /// <summary>The value as entries are compared with it: in normal form, but with its query or port.</summary>
    public string Pattern { get; }

    /// <summary>Whether the value has a query or a port, like <c>/search?*</c>. Entries then keep theirs.</summary>
    public bool NamesSpelling { get; }

    public bool IsWildcard { get; }

    /// <summary>Whether the key contains a star. The key and the value are then matched as one text.</summary>
    public bool SpansKey { get; }

    /// <summary>The pattern for the value, or for key and value together; null without a star.</summary>
    public EnvoyWildcard? Wildcard { get; }

    /// <summary>Domain and parts from the top, joined with dots: the name of the limit in metrics and in the dump.</summary>
    public required string FullName { get; init; }

    public EnvoyLimit? Limit { get; init; }

    public bool SharesThreshold { get; init; }

    public bool HasValueInMetric { get; init; }

    /// <summary>Any metadata; null for none.</summary>
    public JsonObject? Metadata { get; init; }

    public EnvoyNodes Children { get; } = new();

    /// <summary>The file and line of the descriptor.</summary>
    public required EnvoyPlace Place { get; init; }
}
