using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Core.Engine;

/// <summary>Finds the overrides that a <see cref="OtherSpellings.ClaimedBase"/> alone would earn. A block is no privilege.</summary>
internal static class ClaimedOverrides
{
    /// <summary>Whether the written key of a request has such an override under a rule, or under one of its targets.</summary>
    public static bool HasAny(KeyOverrides overrides, RuleSet set, int index, in Attributes request, long now)
    {
        if (overrides.Count == 0 || !request.HasClaimedBase())
        {
            return false;
        }

        var head = set.Rules[index];
        var seen = set.AttributesFor(index, request);
        var normal = head.KeyOf(seen, missing: "");
        var written = KeySpellings.WrittenKeyOf(head, request, seen);
        var other = KeySpellings.WrittenKeyOf(head, request.WithOtherEnd(), seen);
        var sent = KeySpellings.WrittenKeyOf(head, request.WithoutClaimedBase(), seen);
        foreach (var rule in set.ChainOf(index).Select(place => set.Rules[place]))
        {
            KeyOverride? OverrideOf(string key) => overrides.Find(rule, key, now)?.Override;
            if (OverrideOf(written) is not { Limit: not BlockSpec } own)
            {
                continue;
            }

            var holdsAnyway = own.Key == OverrideOf(normal)?.Key || own.Key == OverrideOf(sent)?.Key;
            if (!holdsAnyway && own.Key == OverrideOf(other)?.Key)
            {
                return true;
            }
        }

        return false;
    }
}
