using System.Collections.Concurrent;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Rules;

/// <summary>Tells since when a limit keeps its buckets in memory. An earlier loss has cost it nothing. Safe for concurrent use.</summary>
internal sealed class MemorySince
{
    private readonly ConcurrentDictionary<(string Rule, string Key), long> _ofOverrides = new();
    private volatile Dictionary<string, long>? _ofRules;

    /// <summary>Returns the instants of the rules after an edit, by the ids of their buckets.</summary>
    public static Dictionary<string, long>? After(Dictionary<string, long>? instants, IEnumerable<Rule> before, RuleSet next, long now)
    {
        var earlier = before.ToDictionary(rule => rule.BucketsId, StringComparer.Ordinal);
        var after = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var rule in next.Rules)
        {
            var id = rule.BucketsId;
            var continues = earlier.TryGetValue(id, out var old) && Continues(old, rule) && next.PurgedAt(id) != next.Version;
            var since = continues ? instants?.GetValueOrDefault(id) ?? 0 : now;
            if (since > 0)
            {
                after[id] = since;
            }
        }

        return after.Count > 0 ? after : null;
    }

    /// <summary>Returns the instant in ticks for the rule of one key; 0 if the limit has always been there.</summary>
    public long Of(Rule rule)
    {
        var ofRule = _ofRules?.GetValueOrDefault(rule.BucketsId) ?? 0;
        return rule.Override is { } own ? Math.Max(ofRule, _ofOverrides.GetValueOrDefault((rule.BucketsId, own.Key))) : ofRule;
    }

    public void Take(Dictionary<string, long>? ofRules) => _ofRules = ofRules;

    /// <summary>Takes the overrides of a page in place of its earlier ones. Call it for one page at a time.</summary>
    public void Take(OverrideWire[] before, OverrideWire[] next)
    {
        foreach (var wire in next)
        {
            _ofOverrides[(wire.Rule, wire.Key)] = wire.SetAt;
        }

        foreach (var gone in before.Select(wire => (wire.Rule, wire.Key)).Except(next.Select(wire => (wire.Rule, wire.Key))))
        {
            _ofOverrides.TryRemove(gone, out _);
        }
    }

    /// <summary>
    /// Short limits carry a presumption over, like any use. From or to a quota, it would stand for use that the other limit never had.
    /// </summary>
    private static bool Continues(Rule old, Rule rule)
    {
        if (old.IsPersisted() != rule.IsPersisted() || (old.Mode == RuleMode.Off && rule.Mode != RuleMode.Off))
        {
            return false;
        }

        var areShort = old.AllLimits.Concat(rule.AllLimits).All(limit => limit.RefillTicks <= TimeSpan.TicksPerMinute);
        return old.AllLimits.SequenceEqual(rule.AllLimits) || (areShort && old.AllLimits.Any(limit => limit.HasBuckets));
    }
}
