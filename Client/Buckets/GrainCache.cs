using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Throttle.Core;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>Caches the grain references of recently used buckets, because creating a reference costs about as much as a call.</summary>
internal sealed class GrainCache(IGrainFactory factory, int maxCount, ILocalSilo? silo = null, ShardOwners? owners = null)
{
    private readonly RecentCache<Name, KnownBucket> _recent = new(maxCount) { PlacesOf = name => MemoryBudget.PlacesOf(name.Key) };
    private readonly ConditionalWeakTable<RuleSet, Family[]> _familiesOfSets = [];
    private readonly ConcurrentDictionary<string, Family> _spaces = new(StringComparer.Ordinal);
    private readonly TokenBucketReferences _references = new(factory);
    private readonly int[] _silos = owners?.Silos ?? new int[ShardNumber.Count];
    private readonly Lock _gate = new();
    private SetFamilies _known = new(RuleSet.Empty, []);

    // Threads may race for these. That only changes which keys are cached.
    private int _added;
    private RecentKeys? _seenOnce;

    /// <summary>The number of cached references.</summary>
    public int Count => _recent.Count;

    /// <summary>Returns the grain of a call's bucket.</summary>
    public IBucketGrain Of(in BucketCall call) => Find(call).Grain;

    /// <summary>Returns a call's bucket.</summary>
    public KnownBucket Find(in BucketCall call)
    {
        var name = NameOf(call);
        return _recent.Find(name) ?? (call.Rule.Limit is QueueSpec ? _recent.Add(name, new(Create(call))) : Add(name, call.Rule.BucketsId));
    }

    /// <summary>Returns the bucket of a call with its own limit, whose names are valid.</summary>
    public KnownBucket Find(in InlineCall call)
    {
        var name = NameOf(call);
        return _recent.Find(name) ?? Add(name, BucketGrainKey.OwnerOfInline(call.Space));
    }

    public Name NameOf(in InlineCall call) => new(_spaces.GetOrAdd(call.Space, static _ => new()), call.Key);

    /// <summary>Returns the grain of a resting bucket, which is not worth caching.</summary>
    public IBucketGrain OfResting(in BucketCall call) => Create(call);

    /// <summary>Returns a name that identifies the grain of a call's bucket. It is cheap to create, unlike the grain's key.</summary>
    public Name NameOf(in BucketCall call)
    {
        var known = Volatile.Read(ref _known);
        return new((ReferenceEquals(known.Set, call.Set) ? known.Families : FamiliesOf(call.Set))[call.Index], call.Key);
    }

    /// <summary>A rare key is not cached. Its entry would outlive its activation, and cost the collector more.</summary>
    private KnownBucket Add(in Name name, string owner)
    {
        var bucket = new KnownBucket(_references, _silos, owner, name.Key);
        return silo?.IsInactiveEverywhere(owner, name.Key) == true || !IsWorthCaching(name) ? bucket : _recent.Add(name, bucket);
    }

    /// <summary>Once the cache drops entries, a key must come twice. Keys that never return would otherwise push the busy ones out.</summary>
    private bool IsWorthCaching(in Name name)
    {
        if (_added < maxCount)
        {
            _added++;
            return true;
        }

        _seenOnce ??= new(Math.Max(1_000, maxCount), TimeSpan.MaxValue);
        return _seenOnce.IsRepeated(unchecked((uint)name.GetHashCode()), now: 0);
    }

    private IBucketGrain Create(in BucketCall call) => call.Rule.Limit is QueueSpec
        ? factory.GetBucketGrain(call.Rule.Limit, call.Rule.BucketsId, call.Key)
        : _references.Create(BucketGrainKey.Of(call.Rule.BucketsId, call.Key));

    /// <summary>Returns the families of a rule set other than the latest one, because the rules have changed or the caller has older ones.</summary>
    private Family[] FamiliesOf(RuleSet set)
    {
        lock (_gate)
        {
            if (!_familiesOfSets.TryGetValue(set, out var families))
            {
                var present = _known.Set.Rules.Zip(_known.Families).ToDictionary(p => (p.First.BucketsId, p.First.Limit is QueueSpec), p => p.Second);
                families = [.. set.Rules.Select(r => present.GetValueOrDefault((r.BucketsId, r.Limit is QueueSpec)) ?? new())];
                _familiesOfSets.Add(set, families);
            }

            if (set.Version >= _known.Set.Version)
            {
                Volatile.Write(ref _known, new(set, families));
            }

            return families;
        }
    }

    /// <summary>
    /// The combination of a rule id and a kind of grain, or a space. There is only one object for each combination, so references can be compared.
    /// </summary>
    internal sealed class Family;

    /// <summary>A bucket's family, and its key within the family.</summary>
    internal readonly record struct Name(Family Family, string Key);

    private sealed record SetFamilies(RuleSet Set, Family[] Families);
}
