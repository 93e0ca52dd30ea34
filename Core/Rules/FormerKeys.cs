namespace Throttle.Core.Rules;

/// <summary>The keys that rules had before they were changed or removed. Their buckets may still be stored.</summary>
/// <param name="rows">For each key, the newest first: the id of its rule or of the rule's buckets, and then the parts of the key.</param>
internal sealed class FormerKeys(string[][]? rows)
{
    private readonly ILookup<string, KeyPart[]> _keys = (rows ?? []).ToLookup(row => row[0], row => Array.ConvertAll(row[1..], KeyPart.FromString), StringComparer.Ordinal);

    /// <summary>The form in which silos pass the keys on.</summary>
    public string[][]? Rows => rows;

    /// <summary>The parts of all keys.</summary>
    public IEnumerable<KeyPart> Parts => _keys.SelectMany(keys => keys).SelectMany(parts => parts);

    /// <param name="rules">The earlier forms of rules, the newest first.</param>
    public static FormerKeys Of(IEnumerable<Rule> rules) => new(
    [
        .. rules.SelectMany(rule => new[] { (Name: rule.BucketsId, rule.Key), (Name: rule.Id, rule.Key) }).Distinct()
            .Select(one => (string[])[one.Name, .. one.Key.Select(part => part.ToString())]),
    ]);

    /// <summary>Returns the keys that a rule has had, the newest first.</summary>
    public IEnumerable<KeyPart[]> Of(string owner) => _keys[owner];
}
