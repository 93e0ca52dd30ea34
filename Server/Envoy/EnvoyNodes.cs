namespace Throttle.Server.Envoy;

/// <summary>The descriptors of one list.</summary>
internal sealed class EnvoyNodes
{
    private readonly Dictionary<(string Key, string Value), EnvoyNode> _byText = [];
    private readonly Dictionary<(string Key, string Value), EnvoyNode> _byPattern = [];
    private readonly List<EnvoyNode> _wildcards = [];

    /// <summary>All descriptors, in the order of the file.</summary>
    public List<EnvoyNode> All { get; } = [];

    /// <summary>The spellings that the descriptors name. Read it only after the last one was added.</summary>
    public EnvoySpellings Spellings => field ??= new(All);

    /// <summary>Adds a descriptor. Returns false if the list has one with the same key and value.</summary>
    public bool TryAdd(EnvoyNode node)
    {
        if (!_byText.TryAdd((node.Key, node.Value), node))
        {
            return false;
        }

        // Of several spellings of one value, the normal one counts, or else the first.
        if (!_byPattern.TryAdd((node.Key, node.Pattern), node) && node.Pattern == node.Value)
        {
            _byPattern[(node.Key, node.Pattern)] = node;
        }

        All.Add(node);
        if (node.IsWildcard)
        {
            _wildcards.Add(node);
        }

        return true;
    }

    /// <summary>
    /// Finds the descriptor for an entry: the one with its value, or else the first matching wildcard, or else the one with only the key.
    /// </summary>
    /// <remarks>
    /// Keys and values are compared separately. Envoy's service joins them with <c>_</c>, and therefore confuses key <c>a</c>, value
    /// <c>b_c</c> with key <c>a_b</c>, value <c>c</c>.
    /// </remarks>
    public EnvoyNode? Find(in EnvoyEntry entry, out bool isWildcard)
    {
        isWildcard = false;
        if (entry.Value.Length > 0 && _byPattern.TryGetValue((entry.Key, entry.Value), out var exact))
        {
            return exact;
        }

        foreach (var node in _wildcards)
        {
            if (IsMatch(node, entry))
            {
                isWildcard = true;
                return node;
            }
        }

        return _byText.GetValueOrDefault((entry.Key, ""));
    }

    /// <summary>Returns the descriptors that <see cref="Find"/> prefers for some entries that this one also matches.</summary>
    public IEnumerable<EnvoyNode> ExceptionsTo(EnvoyNode node)
    {
        if (node is { Value.Length: > 0, IsWildcard: false })
        {
            return [];
        }

        var values = node.IsWildcard ? node.Pattern : "*";
        return All.Where(other => other is { Value.Length: > 0, IsWildcard: false }).Concat(_wildcards.TakeWhile(other => other != node)).Where(
            other => other.SpansKey ? EnvoyWildcard.Intersect(other.Part, $"{node.Key}_{values}") : other.Key == node.Key && EnvoyWildcard.Intersect(other.Pattern, values));
    }

    private static bool IsMatch(EnvoyNode node, in EnvoyEntry entry) => node.SpansKey
        ? node.Wildcard!.IsMatch($"{entry.Key}_{entry.Value}")
        : string.Equals(node.Key, entry.Key, StringComparison.Ordinal) && node.Wildcard!.IsMatch(entry.Value);
}
