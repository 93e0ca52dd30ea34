using System.Collections.Concurrent;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Ownership;

/// <summary>The buckets that live on this silo. Safe for concurrent use.</summary>
internal sealed partial class OwnedBuckets(MonotonicClock clock, BucketRoom room) : IOwnedBuckets
{
    private readonly ConcurrentDictionary<string, BucketTable> _rules = new(StringComparer.Ordinal);

    // Buckets whose limits come with the calls have tables of their own, because a space may have the same name as a rule.
    private readonly ConcurrentDictionary<string, BucketTable> _spaces = new(StringComparer.Ordinal);
    private volatile bool _isClosed;
    private long _openUntil = Ticks.Never;

    /// <summary>The clock of the buckets.</summary>
    public MonotonicClock Clock => clock;

    /// <summary>
    /// The instant in ticks until which the buckets answer calls. Afterwards, other silos may own them, unless the silo has reached its cluster again.
    /// Each call compares the time, so a silo that was paused grants nothing before it has noticed the pause.
    /// </summary>
    public long OpenUntil
    {
        get => Volatile.Read(ref _openUntil);
        set => Volatile.Write(ref _openUntil, value);
    }

    /// <summary>Whether the buckets may answer calls.</summary>
    public bool IsOpen => IsOpenAt(clock.Now);

    /// <summary>The number of buckets.</summary>
    public long Count => room.Count;

    /// <summary>The tables of all rules and spaces.</summary>
    public IEnumerable<BucketTable> Tables => _rules.Concat(_spaces).Select(table => table.Value);

    /// <summary>The keys of the buckets' grains.</summary>
    public IEnumerable<string> GrainKeys => Tables.SelectMany(table => table.Buckets.Select(bucket => BucketGrainKey.Of(table.Owner, bucket.Key)));

    /// <summary>Registers a bucket that this silo is about to have, if there is room for it.</summary>
    /// <param name="grainKey">The key of the bucket's grain.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="isMoved">Whether another silo has handed the bucket over. There is always room for such a bucket.</param>
    /// <returns>The reason why there is no room, or null.</returns>
    public Failure? Add(string grainKey, IOwnedBucket bucket, bool isMoved)
    {
        var (table, name) = Find(grainKey);
        while (!table.Buckets.TryAdd(name, bucket))
        {
            // The previous activation of the grain may not have removed its bucket yet. The new one then takes over its room.
            if (table.Buckets.TryGetValue(name, out var previous) && table.Buckets.TryUpdate(name, bucket, previous))
            {
                return null;
            }
        }

        if (isMoved)
        {
            room.AddMoved(table.Room);
        }
        else if (room.Add(table.Room, () => table.TryDrop(clock.Now), TryDrop) is { } failure)
        {
            table.Buckets.TryRemove(KeyValuePair.Create(name, bucket));
            return failure;
        }

        return null;
    }

    /// <summary>Removes a bucket that has left this silo, unless another one has replaced it.</summary>
    public void Remove(string grainKey, IOwnedBucket bucket)
    {
        var (table, name) = Find(grainKey);
        if (table.Buckets.TryRemove(KeyValuePair.Create(name, bucket)))
        {
            room.Remove(table.Room);
        }
    }

    /// <inheritdoc cref="IsOpen"/>
    public bool IsOpenAt(long now) => !_isClosed && now <= OpenUntil;

    /// <summary>Ends all calls for good, because the cluster counts this silo as lost and other silos may now own its buckets.</summary>
    public void Close() => _isClosed = true;

    public bool TryAcquire(in BucketCall call, out LimiterDecision decision)
    {
        if (Find(call) is { } bucket && clock.Now is var now && IsOpenAt(now))
        {
            return bucket.TryAcquire(call.Rule, call.Permits, now, out decision);
        }

        decision = default;
        return false;
    }

    public bool TryAsk(in InlineCall call, out LimiterDecision decision)
    {
        if (call is { Action: InlineAction.Take, Limit: { } limit }
            && call is { Space: not null, Key: not null }
            && _spaces.TryGetValue(call.Space, out var table)
            && table.Buckets.TryGetValue(call.Key, out var bucket)
            && clock.Now is var now
            && IsOpenAt(now))
        {
            return bucket.TryAcquire(limit, call.Permits, now, out decision);
        }

        decision = default;
        return false;
    }

    /// <summary>Returns the <see cref="IOwnedBucket.LastRemaining"/> of a bucket; null if it is not in the memory of this silo.</summary>
    public long? LastRemainingOf(string grainKey) => Find(grainKey) is var (table, name) && table.Buckets.TryGetValue(name, out var bucket) ? bucket.LastRemaining : null;

    /// <summary>Returns the first keys of a rule, in the order of their UTF-16 units. It scans every bucket of the rule.</summary>
    /// <param name="ruleId">The rule's id.</param>
    /// <param name="after">Only keys after this one are returned; null starts at the first key.</param>
    /// <param name="limit">The most keys to return, 1 or more.</param>
    public string[] KeysOf(string ruleId, string? after, int limit)
    {
        var first = new PriorityQueue<string, string>(Comparer<string>.Create((a, b) => string.CompareOrdinal(b, a)));
        foreach (var (key, _) in _rules.GetValueOrDefault(ruleId)?.Buckets ?? [])
        {
            if (after is null || string.CompareOrdinal(key, after) > 0)
            {
                // Once the queue is full, the last of the keys is dropped.
                _ = first.Count < limit ? Enqueue(first, key) : first.EnqueueDequeue(key, key);
            }
        }

        var keys = new string[first.Count];
        for (var i = keys.Length - 1; i >= 0; i--)
        {
            keys[i] = first.Dequeue();
        }

        return keys;
    }

    // Only the grain can tell its bucket a billing cycle.
    private IOwnedBucket? Find(in BucketCall call) =>
        !CallerText.HasCycle(call.Caller) && _rules.TryGetValue(call.Rule.BucketsId, out var table) && table.Buckets.TryGetValue(call.Key, out var bucket) ? bucket : null;

    private static string Enqueue(PriorityQueue<string, string> queue, string key)
    {
        queue.Enqueue(key, key);
        return key;
    }

    /// <summary>Drops a bucket of any rule.</summary>
    private bool TryDrop()
    {
        var table = Tables.FirstOrDefault(table => room.CountOf(table.Room) > 0 && table.TryDrop(clock.Now));
        if (table is not null)
        {
            room.Remove(table.Room);
        }

        return table is not null;
    }

    /// <summary>Returns the table for a grain's bucket, and the bucket's key in it.</summary>
    private (BucketTable Table, string Key) Find(string grainKey)
    {
        var (owner, key) = BucketGrainKey.Parse(grainKey);
        return BucketGrainKey.IsInline(grainKey)
            ? (_spaces.GetOrAdd(owner[1..], static space => new(BucketGrainKey.OwnerOfInline(space), InlineCall.CountedAs(""))), key)
            : (_rules.GetOrAdd(owner, static rule => new(rule, rule)), key);
    }
}
