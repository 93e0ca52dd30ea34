using System.Collections.Frozen;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <content>Follows the edits of the rules.</content>
internal sealed partial class LocalBuckets
{
    // The ids of the rules that have ever had balances.
    private readonly HashSet<string> _prepaid = new(StringComparer.Ordinal);

    // The maps of removed rules that still hold balances or quotas.
    private volatile IRuleBuckets[] _resting = [];

    private void OnRulesChanged(RuleSet set) => Apply();

    private void OnOverrideChanged(string bucketsId, string key, KeyOverride? value)
    {
        if (value is not null && _map.ById.GetValueOrDefault(bucketsId) is { } map and not MixedBucketMap && RuleBuckets.HasOtherState(map.Rule, value))
        {
            Apply(isForced: true);
        }
    }

    /// <summary>Creates the maps for the current rules. The buckets of unchanged rules are carried over.</summary>
    private void Apply(bool isForced = false)
    {
        lock (_applying)
        {
            // Read the rules here, so that of two concurrent changes the later one does not apply older rules.
            var set = _rules.Current;
            if (_isDisposed || (ReferenceEquals(_map.Set, set) && !isForced))
            {
                return;
            }

            var now = Clock.Now;
            var byId = new Dictionary<string, IRuleBuckets>(StringComparer.Ordinal);
            var maps = new IRuleBuckets[set.Rules.Length];
            var purged = _map.Maps.Concat(_resting).Where(map => set.PurgedAt(map.Rule.BucketsId) > _map.Set.Version).ToList();
            var left = _map.Maps.Concat(_resting).Except(purged).ToHashSet();
            var earlier = _map.Maps.Concat(_resting).Where(left.Contains).ToLookup(map => map.Rule.BucketsId, StringComparer.Ordinal);
            for (var i = 0; i < maps.Length; i++)
            {
                maps[i] = byId[set.Rules[i].BucketsId] = MapFor(new(set, i), earlier[set.Rules[i].BucketsId], left, now);
            }

            _budget.Rules = maps.Length;
            _map = new(set, byId.ToFrozenDictionary(StringComparer.Ordinal), maps);
            _resting = [.. left.Select(map => Rest(map, now)).OfType<IRuleBuckets>()];
            purged.ForEach(map => map.Retire());
        }
    }

    /// <summary>Continues one of the earlier maps of a rule, and removes it from those that are left. Otherwise creates a new one.</summary>
    private IRuleBuckets MapFor(PlacedRule placed, IEnumerable<IRuleBuckets> earlier, HashSet<IRuleBuckets> left, long now)
    {
        var rule = placed.Rule;

        // If the key attributes changed, the old buckets cannot be matched to new ones. But a balance stays with the text of its key.
        var map = earlier.FirstOrDefault(map => map.Rule.Key == rule.Key || _prepaid.Contains(rule.BucketsId));
        if (rule.AllLimits.Any(limit => limit is CreditsSpec))
        {
            _prepaid.Add(rule.BucketsId);
        }

        return map is not null && left.Remove(map)
            ? Change(map, placed, now)
            : RuleBuckets.Create(placed, _context with { Share = ShareOf(rule.Id), Memory = new(Memory) }, _sequence++);
    }

    private IRuleBuckets Change(IRuleBuckets map, PlacedRule next, long now)
    {
        // The sweep lets idle keys follow their overrides under the rule that they had until now.
        if (!_rules.Overrides.IsEmpty && !PastLimits.HasSameLimits(map.Rule, next.Rule))
        {
            map.Sweep(now);
        }

        return map.ChangeTo(next, now);
    }

    /// <summary>Ends the map of a removed rule, and returns one with its balances and quotas; null if there are none.</summary>
    private IRuleBuckets? Rest(IRuleBuckets map, long now)
    {
        map = map.Count == 0 ? map : Change(map, PlacedRule.Removed(map.Rule.BucketsId, map.Rule.Key), now);
        if (map.Count > 0)
        {
            return map;
        }

        map.Retire();
        return null;
    }

    /// <summary>Runs an operation on a resting bucket. If the rule has just come back, it runs on the bucket as it is now.</summary>
    private Answer<TResult> RunResting<TResult>(in BucketCall call, IBucketOp<TResult> op)
    {
        lock (_applying)
        {
            Apply();
            var (maps, id) = (_map, call.Rule.BucketsId);
            return maps.Set.IndexOfBuckets(id) is >= 0 and var index
                ? maps.Maps[index].Run(new BucketCall(maps.Set, index, call.Key, 0).By(null), op, Clock.Now)
                : Array.Find(_resting, map => map.Rule.BucketsId == id)?.Run(call, op, Clock.Now) ?? Answer<TResult>.Stale;
        }
    }
}
