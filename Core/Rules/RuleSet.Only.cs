using System.Numerics;

namespace Throttle.Core.Rules;

/// <content>A fast path for requests that match a single rule.</content>
public sealed partial class RuleSet
{
    // Up to this number, comparing each rule is faster than using the index.
    private const int FewRules = 4;

    // The indexes of the bits that are set in each number.
    private static readonly int[][] Subsets =
        [.. Enumerable.Range(0, 1 << FewRules).Select(bits => Enumerable.Range(0, FewRules).Where(i => (bits & (1 << i)) != 0).ToArray())];

    private readonly bool _comparesEach;

    /// <summary>Returns the index of the matching rule, or -1 when none or several match.</summary>
    /// <param name="attributes">The request's attributes.</param>
    /// <param name="several">The indexes of all matching rules if the result is -1; otherwise null.</param>
    internal int MatchOnly(in Attributes attributes, out int[]? several) =>
        _comparesEach && HasOneReading(attributes) ? MatchOnlyOfFew(attributes, out several) : MatchOnlyOfMany(attributes, out several);

    /// <summary>Whether one unit costs one permit under a rule, so that the cost does not have to be computed.</summary>
    internal bool CostsOne(int index) => _compiled.All[index].CostsOne;

    private int MatchOnlyOfFew(in Attributes attributes, out int[]? several)
    {
        var matched = 0u;
        var rules = CompiledFor(attributes).All;
        for (var i = 0; i < rules.Length; i++)
        {
            if (rules[i].IsMatch(attributes))
            {
                matched |= 1u << i;
            }
        }

        several = BitOperations.IsPow2(matched) ? null : Subsets[matched];
        return several is null ? BitOperations.TrailingZeroCount(matched) : -1;
    }

    private int MatchOnlyOfMany(in Attributes attributes, out int[]? several)
    {
        var matches = new MatchBuffer(stackalloc int[16]);
        Match(attributes, ref matches);
        several = matches.Count == 1 ? null : matches.Items.ToArray();
        var only = several is null ? matches.Items[0] : -1;
        matches.Dispose();
        return only;
    }
}
