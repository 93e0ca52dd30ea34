using System.Collections.Concurrent;
using System.Globalization;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Client.Rules;

/// <summary>
/// Tells which keys may have a record although their limit keeps buckets in memory, because an earlier limit or override has left a quota or a
/// balance there. Such a key reads storage at its first call. Safe for concurrent use.
/// </summary>
/// <remarks>The rules and each page of overrides carry marks: a name, and the instant until which it counts. A needless mark only costs reads.</remarks>
internal sealed class LeftRecords
{
    // Holds can be settled for 25 hours.
    private const long IdTicks = 2 * Ticks.PerDay;

    private readonly ConcurrentDictionary<string, long> _ofOverrides = new(StringComparer.Ordinal);
    private volatile Dictionary<string, long>? _ofRules;
    private volatile bool _hasOverrides;

    public bool IsEmpty => _ofRules is null && !_hasOverrides;

    /// <summary>Returns the marks of the rules after an edit.</summary>
    public static Dictionary<string, long>? After(Dictionary<string, long>? marks, IEnumerable<Rule> before, RuleSet next, long now)
    {
        var left = before.Where(old => old.IsPersisted()
            && (next.IndexOfBuckets(old.BucketsId) is not (>= 0 and var index) || !next.Rules[index].AllLimits.SequenceEqual(old.AllLimits)));
        var kept = (marks ?? []).Where(mark => next.PurgedAt(mark.Key) != next.Version);
        return Join(kept, left.SelectMany(old => old.AllLimits.Select(limit => KeyValuePair.Create(old.BucketsId, Until(limit, now)))), now);
    }

    /// <summary>Returns the marks of a page after an override has replaced another. Either may be null.</summary>
    public static Dictionary<string, long>? After(Dictionary<string, long>? marks, KeyOverride? before, KeyOverride? next, long now)
    {
        // An override with an end leaves without a change of its page, so it is marked when it comes.
        (KeyOverride? Value, long? EndsAt)[] ending = [(before, before?.Until is null ? now : null), (next, next?.Until?.UtcTicks)];
        return Join(
            marks ?? [],
            from each in ending
            where each is { Value: not null, EndsAt: not null }
            let name = KeyPattern.Of(each.Value!.Key) is { Kind: KeyPatternKind.Whole } ? NameOf(each.Value.Rule, each.Value.Key) : each.Value!.Rule
            select KeyValuePair.Create(name, Until(each.Value!.Limit, each.EndsAt!.Value)),
            now);
    }

    public bool MayHaveRecord(string bucketsId, string key, long now) => _ofRules?.GetValueOrDefault(bucketsId) > now
        || (_hasOverrides
            && Math.Max(_ofOverrides.GetValueOrDefault(bucketsId), _ofOverrides.GetValueOrDefault(NameOf(bucketsId, KeyPattern.Write(key)))) > now);

    /// <summary>Takes the marks of new rules.</summary>
    public void Take(Dictionary<string, long>? ofRules) => _ofRules = ofRules;

    /// <summary>Takes the marks of a page in place of its earlier ones. Call it for one page at a time.</summary>
    public void Take(Dictionary<string, long>? before, Dictionary<string, long>? next)
    {
        foreach (var (name, until) in next ?? [])
        {
            _ofOverrides[name] = Math.Max(until, _ofOverrides.GetValueOrDefault(name));
            _hasOverrides = true;
        }

        foreach (var ended in (before ?? []).Where(mark => next?.ContainsKey(mark.Key) != true))
        {
            _ofOverrides.TryRemove(ended);
        }
    }

    /// <summary>Names a key by 16 bits of its hash. That bounds the marks of a rule, and tells nothing about an erased customer.</summary>
    private static string NameOf(string rule, string key) =>
        string.Create(CultureInfo.InvariantCulture, $"{rule}/{StableHash.ComputeHash($"{rule}/{key}") & 0xFFFF:x}");

    /// <summary>Returns the instant until which a limit that ends can have left something in storage; 0 if it leaves nothing.</summary>
    private static long Until(LimiterSpec limit, long endsAt) =>
        limit is CreditsSpec || KeyLimit.IsQuota(limit) ? Ticks.Add(Ticks.Add(endsAt, limit.RefillTicks), IdTicks) : 0;

    private static Dictionary<string, long>? Join(IEnumerable<KeyValuePair<string, long>> some, IEnumerable<KeyValuePair<string, long>> more, long now) =>
        some.Concat(more).Where(mark => mark.Value > now).GroupBy(mark => mark.Key, StringComparer.Ordinal)
            .ToDictionary(group => group.Key, group => group.Max(mark => mark.Value), StringComparer.Ordinal) is { Count: > 0 } marks ? marks : null;
}
