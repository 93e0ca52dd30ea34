using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>The steps that turn one list of rules into another. It is as small as the change, so that a history of large lists is small.</summary>
/// <param name="Rules">The rules that are new or changed, in the order of the second list.</param>
/// <param name="Removed">The ids of the rules that only the first list has.</param>
/// <param name="Order">The ids of the second list in order; null if kept rules keep their places and new ones come last.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleDelta(IReadOnlyList<Rule> Rules, IReadOnlyList<string> Removed, IReadOnlyList<string>? Order)
{
    /// <summary>Compares two lists. In each of them, ids are unique.</summary>
    public static RuleDelta Between(IReadOnlyList<Rule> first, IReadOnlyList<Rule> second)
    {
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        var before = first.ToDictionary(rule => rule.Id, StringComparer.Ordinal);
        var after = second.Select(rule => rule.Id).ToHashSet(StringComparer.Ordinal);
        var delta = new RuleDelta(
            [.. second.Where(rule => !rule.Equals(before.GetValueOrDefault(rule.Id)))],
            [.. first.Select(rule => rule.Id).Where(id => !after.Contains(id))],
            Order: null);
        var order = second.Select(rule => rule.Id);
        return delta.Apply(first).Select(rule => rule.Id).SequenceEqual(order, StringComparer.Ordinal) ? delta : delta with { Order = [.. order] };
    }

    /// <summary>Returns the second list.</summary>
    /// <param name="first">The first list, which must be the same as in <see cref="Between"/>.</param>
    public IReadOnlyList<Rule> Apply(IReadOnlyList<Rule> first)
    {
        ArgumentNullException.ThrowIfNull(first);
        var removed = Removed.ToHashSet(StringComparer.Ordinal);
        var given = Rules.ToDictionary(rule => rule.Id, StringComparer.Ordinal);
        var second = new List<Rule>(first.Count + Rules.Count);
        foreach (var rule in first.Where(rule => !removed.Contains(rule.Id)))
        {
            second.Add(given.Remove(rule.Id, out var changed) ? changed : rule);
        }

        second.AddRange(Rules.Where(rule => given.ContainsKey(rule.Id)));
        if (Order is null)
        {
            return second;
        }

        var byId = second.ToDictionary(rule => rule.Id, StringComparer.Ordinal);
        return [.. Order.Select(id => byId[id])];
    }
}
