using System.Security.Cryptography;
using System.Text;
using Throttle.Core;
using Throttle.Server.Http;

namespace Throttle.Server.Envoy;

/// <summary>The path of one descriptor through a configuration. It determines the names of the bucket and of the metric.</summary>
internal struct EnvoyPath(string domain, EnvoyEntry[] entries)
{
    private readonly (EnvoyNode? Node, bool IsWildcard)[] _steps = new (EnvoyNode?, bool)[entries.Length];
    private int _length;

    /// <summary>Adds the match of the next entry.</summary>
    public void Add(EnvoyNode node, bool isWildcard) => _steps[_length++] = (node, isWildcard);

    /// <summary>Returns the match for the limit at the end of the path, or for a limit in the request.</summary>
    public readonly EnvoyMatch MatchOf(EnvoyLimit limit)
    {
        var key = Bound(BucketKeyOf(limit.Unit));
        if (_length == 0)
        {
            return new EnvoyMatch(limit, key, Bound(CarriedName()), $"{domain}.*", null);
        }

        var node = _steps[_length - 1].Node!;
        return new EnvoyMatch(limit, key, Bound(limit.HasDetailedMetric ? DetailedName() : Name(node)), node.FullName, node.Metadata);
    }

    /// <summary>Shortens a text that is too long for a key. Its hash keeps different texts apart.</summary>
    private static string Bound(string text)
    {
        // A UTF-16 unit becomes at most three bytes, which leaves room for the hash.
        const int Kept = ApiLimits.MaxKeyBytes / 4;
        return Encoding.UTF8.GetByteCount(text) <= ApiLimits.MaxKeyBytes
            ? text
            : $"{text[..(char.IsHighSurrogate(text[Kept - 1]) ? Kept - 1 : Kept)]}…{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}";
    }

    /// <remarks>
    /// The key contains the unit, so that windows of different lengths have separate counts. A client can then alternate between limits by
    /// the minute and by the day without losing a count, as in Envoy's service.
    /// </remarks>
    private readonly string BucketKeyOf(EnvoyUnit unit)
    {
        var parts = new string[2 + (2 * entries.Length)];
        (parts[0], parts[1]) = (domain, EnvoyUnits.NameOf(unit));
        for (var i = 0; i < entries.Length; i++)
        {
            (parts[2 + (2 * i)], parts[3 + (2 * i)]) = (entries[i].Key, SharedValue(i) ?? entries[i].Value);
        }

        return BucketKey.Of(parts);
    }

    /// <summary>Returns the pattern that replaces the value if all values of the pattern share a count.</summary>
    private readonly string? SharedValue(int i) =>
        _steps[i] is { Node: { SharesThreshold: true } node, IsWildcard: true } ? PatternOf(node) : null;

    private static string PatternOf(EnvoyNode node) => node.SpansKey ? node.Part : node.Value;

    private readonly string CarriedName() =>
        $"{domain}.{string.Join('.', entries.Select(entry => entry.Value.Length == 0 ? entry.Key : $"{entry.Key}_{entry.Value}"))}";

    /// <summary>Returns the name with <c>detailed_metric</c>: it contains the values of the request, except those that share a count.</summary>
    private readonly string DetailedName()
    {
        var name = new StringBuilder(domain);
        for (var i = 0; i < entries.Length; i++)
        {
            name.Append('.').Append(entries[i].Key).Append('_').Append(SharedValue(i) ?? entries[i].Value);
        }

        return name.ToString();
    }

    /// <summary>Returns the name in the files, with a value of the request for each <c>value_to_metric</c>.</summary>
    private readonly string Name(EnvoyNode last)
    {
        var hasValues = false;
        foreach (var (node, _) in _steps)
        {
            hasValues |= node!.HasValueInMetric;
        }

        if (!hasValues)
        {
            return last.FullName;
        }

        var name = new StringBuilder(domain);
        for (var i = 0; i < entries.Length; i++)
        {
            var (node, isWildcard) = _steps[i];
            var isValueSent = node!.HasValueInMetric && SharedValue(i) is null && (isWildcard || node.Value.Length == 0);
            var value = isValueSent ? entries[i].Value : node.Value;
            name.Append('.').Append(isValueSent ? entries[i].Key : node.Key).Append(value.Length == 0 ? "" : "_").Append(value);
        }

        return name.ToString();
    }
}
