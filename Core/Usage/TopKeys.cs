namespace Throttle.Core.Usage;

/// <summary>The keys of one rule with the most decisions of one kind.</summary>
/// <param name="Rule">The rule's id.</param>
/// <param name="Missing">The most decisions that a key can have had that is not in the list.</param>
/// <param name="Keys">The keys, the largest count first.</param>
public sealed record TopKeys(string Rule, long Missing, IReadOnlyList<TopKey> Keys)
{
    /// <summary>Adds the counts of several lists of the same rule. The errors are added, too.</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="lists">The lists, from different nodes or times.</param>
    public static TopKeys Merge(string rule, IReadOnlyCollection<TopKeys> lists)
    {
        ArgumentNullException.ThrowIfNull(lists);
        var missing = lists.Sum(list => list.Missing);
        var keys = lists.SelectMany(list => list.Keys.Select(key => (Key: key, list.Missing)))
            .GroupBy(found => found.Key.Key, StringComparer.Ordinal)
            .Select(found =>
            {
                // A list without the key may have left out this many decisions.
                var others = missing - found.Sum(f => f.Missing);
                return new TopKey(rule, found.Key, found.Sum(f => f.Key.Count) + others, found.Sum(f => f.Key.Error) + others);
            });
        return new(rule, missing, [.. keys.OrderByDescending(key => key.Count).ThenBy(key => key.Key, StringComparer.Ordinal)]);
    }
}
