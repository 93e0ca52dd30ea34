using System.Collections.Concurrent;
using System.Security.Cryptography;
using Throttle.Client.Rules;
using Throttle.Core.Regions;
using Throttle.Core.Time;

namespace Throttle.Grains.Regions;

/// <summary>The counts that the silos of the cluster have reported, for its peers. Safe for concurrent use.</summary>
internal sealed class RegionLog(string region, ClusterRules rules, MonotonicClock clock) : IRegionLog
{
    private readonly OwnCounts _counts = new();

    // The instants at which buckets will be full again, as far as this silo knows, in ticks of its clock.
    private readonly ConcurrentDictionary<(string Rule, string Key), long> _newAt = new();
    private EarlySweep? _early;

    public string Region => region;

    /// <inheritdoc/>
    /// <remarks>The number has at most 53 bits, so every JSON reader keeps it exact.</remarks>
    public long Incarnation { get; } = 1 + (BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & ((1L << 53) - 1));

    public long Version => _counts.Version;

    public int OwnCount => _counts.Count;

    public Action? Changed
    {
        get => _counts.Changed;
        set => _counts.Changed = value;
    }

    /// <summary>Adds a count that a silo has reported.</summary>
    public void Merge(in RegionEntry entry)
    {
        Note(entry.Rule, entry.Key, entry.Outstanding);
        _counts.Merge(entry);
    }

    /// <summary>Records how many permits a bucket currently lacks.</summary>
    public void Note(string rule, string key, long outstanding)
    {
        _early ??= new(() => _newAt.Count, Sweep);
        _early.OnChange();
        if (SharedRules.RateOf(rules.Current, rule) is { } rate)
        {
            _newAt[(rule, key)] = Ticks.Add(clock.Now, rate.TicksFor(outstanding));
        }
    }

    public RegionPage ReadPage(long after, int maxEntries = RegionLimits.MaxEntries, int maxKeyLength = int.MaxValue)
    {
        var (set, now) = (rules.Current, clock.Now);
        return RegionPages.Read(
            _counts, (Region, Incarnation), after, (maxEntries, maxKeyLength), entry => SharedRules.RateOf(set, entry.Rule) is { } rate
                ? SharedRules.PermitsIn(rate, _newAt.GetValueOrDefault((entry.Rule, entry.Key)) - now)
                : 0);
    }

    /// <inheritdoc cref="OwnCounts.Erase"/>
    public void Erase(Func<string, string, bool> isErased)
    {
        _counts.Erase(isErased);
        foreach (var place in _newAt.Where(place => isErased(place.Key.Rule, place.Key.Key)))
        {
            _newAt.TryRemove(place);
        }
    }

    public void Sweep()
    {
        var (set, now) = (rules.Current, clock.Now);
        _counts.Sweep(count => _newAt.GetValueOrDefault((count.Rule, count.Key)) <= now || SharedRules.RateOf(set, count.Rule) is null);
        foreach (var place in _newAt.Where(place => place.Value <= now))
        {
            _newAt.TryRemove(place);
        }
    }
}
