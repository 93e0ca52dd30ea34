using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Ownership;

/// <summary>The buckets that live on this silo. Safe for concurrent use.</summary>
internal sealed partial class OwnedBuckets(
    MonotonicClock clock,
    BucketRoom room,
    IOptions<BucketGrainOptions> options,
    ILogger<OwnedBuckets> log,
    ClusterRules rules,
    Serializer serializer) : IOwnedBuckets
{
    private readonly ConcurrentDictionary<string, BucketTable> _rules = new(StringComparer.Ordinal);

    // Buckets whose limits come with the calls have tables of their own, because a space may have the same name as a rule.
    private readonly ConcurrentDictionary<string, BucketTable> _spaces = new(StringComparer.Ordinal);

    // After an edit of its rule, a key can have both kinds of grain for a while.
    private readonly ConcurrentDictionary<string, BucketTable> _queues = new(StringComparer.Ordinal);
    private readonly RecentCache<BucketFacts, BucketFacts> _facts = new(1_000);
    private volatile bool _isClosed;
    private volatile bool _refusesWork;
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

    /// <summary>Whether queues refuse calls for good, although Orleans still places them here.</summary>
    public bool RefusesWork => _refusesWork;

    /// <summary>The number of buckets.</summary>
    public long Count => room.Count;

    /// <summary>The tables of all rules and spaces.</summary>
    public IEnumerable<BucketTable> Tables => _rules.Concat(_spaces).Concat(_queues).Select(table => table.Value);

    /// <summary>The keys of the buckets' grains.</summary>
    public IEnumerable<string> GrainKeys => Tables.SelectMany(table => table.Buckets.Select(bucket => BucketGrainKey.Of(table.Owner, bucket.Key)))
        .Concat(Parcels.Select(item => BucketGrainKey.Of(item.Owner, item.Key)));

    /// <summary>Decides which keys may have a bucket here. Queues have no shards.</summary>
    public HostedShards Shards => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(this, options.Value.IsAlone));

    public BucketRoom Room => room;

    public ClusterRules Rules => rules;

    public Serializer Serializer => serializer;

    /// <summary>Holds packed rows and the bytes of snapshots.</summary>
    public SpillFile Spill { get; } = new(options.Value.MemoryBytes / 8);

    /// <summary>The number of rows that are packed in open shards, because their rules have no room.</summary>
    public long PackedCount => Shards.All.Where(shard => shard.AdmitsKeys).Sum(shard => (long)shard.PackedCount);

    /// <summary>The number of buckets that a stop must hand over, with the packed ones.</summary>
    public long CountToHandOver => Count + Shards.All.Sum(shard => (long)shard.PackedCount);

    public SnapshotReader Reader => field ??= new(this, log);

    /// <summary>Answers rare keys; null unless the option is on and the silo runs.</summary>
    public ILongTail? LongTail { get; set; }

    /// <summary>The tables without those of queues.</summary>
    public IEnumerable<BucketTable> ShardedTables => _rules.Concat(_spaces).Select(table => table.Value);

    private IEnumerable<ShardItem> Parcels => Shards.All.SelectMany(shard => shard.Parcel);

    /// <summary>Gives keys the same order in every process.</summary>
    public static List<(BucketTable Table, string Key)> Sort(List<(BucketTable Table, string Key)> keys)
    {
        keys.Sort(static (a, b) => a.Key == b.Key ? string.CompareOrdinal(a.Table.Owner, b.Table.Owner) : string.CompareOrdinal(a.Key, b.Key));
        return keys;
    }

    /// <summary>Returns the keys of a shard that have an entry, in the same order in every process.</summary>
    public List<(BucketTable Table, string Key)> KeysIn(int shard) =>
        Sort([.. ShardedTables.SelectMany(table => table.Entries.KeysIn(shard).Select(key => (table, key)))]);

    /// <summary>Returns the keys of all shards, by their numbers, in one pass. They are not sorted.</summary>
    public List<(BucketTable Table, string Key)>[] KeysByShard()
    {
        var keys = Shards.All.Select(_ => new List<(BucketTable, string)>()).ToArray();
        foreach (var table in ShardedTables)
        {
            foreach (var (key, _) in table.Entries)
            {
                keys[Shards.Of(table.Owner, key).Number].Add((table, key));
            }
        }

        return keys;
    }

    /// <summary>Returns equal facts that other rows have already, or else these.</summary>
    public BucketFacts Share(BucketFacts facts) => facts.AreCommon ? _facts.Find(facts) ?? _facts.Add(facts, facts) : facts;

    /// <summary>Whether a key has an owner on this silo, not just a row.</summary>
    public bool IsAwake(string owner, string key) => TableOf(owner).Entries.Find(key) is { IsAsleep: false };

    /// <summary>Returns the table for the first part of a grain's key.</summary>
    public BucketTable TableOf(string owner, bool isQueue = false)
    {
        var (tables, name) = isQueue ? (_queues, owner) : BucketGrainKey.IsInline(owner) ? (_spaces, owner[1..]) : (_rules, owner);
        return tables.GetOrAdd(name, static (_, made) => new(made.owner, made.room), (owner, room));
    }

    /// <summary>Finds room for the bucket of an activation, and drops others if necessary. The caller must not lock any bucket.</summary>
    /// <returns>The reason why there is no room, or null.</returns>
    public Failure? FindRoom(BucketTable table, OwnedBucket bucket, int bytes) =>
        room.TryAdd(table.Share, bucket, bytes) ? null : MakeRoom(table, bucket, bytes);

    /// <inheritdoc cref="IsOpen"/>
    public bool IsOpenAt(long now) => !_isClosed && now <= OpenUntil;

    /// <summary>Ends all calls for good, because the cluster counts this silo as lost and other silos may now own its buckets.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Makes all queues refuse calls, and ends their activations.</summary>
    public Task EvictQueuesAsync()
    {
        _refusesWork = true;
        var queues = _queues.Values.SelectMany(table => table.Entries).Select(entry => entry.Value);
        return Task.WhenAll(queues.Select(queue => queue.EvictAsync()));
    }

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
            && table.Entries.Find(call.Key) is { } bucket
            && clock.Now is var now
            && IsOpenAt(now))
        {
            return bucket.TryAcquire(limit, call.Permits, now, out decision);
        }

        decision = default;
        return false;
    }

    /// <summary>Returns the <see cref="OwnedBucket.LastRemaining"/> of a bucket; null if it is not in the memory of this silo.</summary>
    public long? LastRemainingOf(string owner, string key) =>
        (TableOf(owner).Entries.Find(key) ?? _queues.GetValueOrDefault(owner)?.Entries.Find(key)) is { Room: > 0 } bucket
            ? bucket.LastRemaining
            : null;

    /// <summary>Returns the first keys of a rule, in the order of their UTF-16 units. It scans every bucket of the rule.</summary>
    /// <param name="ruleId">The rule's id.</param>
    /// <param name="after">Only keys after this one are returned; null starts at the first key.</param>
    /// <param name="limit">The most keys to return, 1 or more.</param>
    public string[] KeysOf(string ruleId, string? after, int limit)
    {
        // A row that is packed meanwhile is seen twice.
        var first = new SortedSet<string>(StringComparer.Ordinal);
        var (counting, queues) = (_rules.GetValueOrDefault(ruleId), _queues.GetValueOrDefault(ruleId)?.Buckets ?? []);
        var entries = queues.Where(queue => counting?.Entries.Find(queue.Key) is not { Room: > 0 }).Concat(counting?.Buckets ?? []);
        foreach (var key in entries.Select(entry => entry.Key).Concat(Parcels.Where(item => item.Owner == ruleId).Select(item => item.Key)))
        {
            var isOnPage = string.CompareOrdinal(key, after) > 0 && (first.Count < limit || string.CompareOrdinal(key, first.Max) < 0);
            if (isOnPage && first.Add(key) && first.Count > limit)
            {
                first.Remove(first.Max!);
            }
        }

        return [.. first];
    }

    private OwnedBucket? Find(in BucketCall call)
    {
        // Only the owner can tell its bucket a billing cycle.
        if (CallerText.HasCycle(call.Caller))
        {
            return null;
        }

        if (!_rules.TryGetValue(call.Rule.BucketsId, out var table) || table.Entries.Find(call.Key) is not { } bucket)
        {
            return LongTail?.TryCreateRow(table ?? TableOf(call.Rule.BucketsId), call);
        }

        // An override may have come and gone since the last call.
        if (rules.Overrides is { IsEmpty: false } overrides && overrides.LastChange(table.Owner, call.Key, clock.Now) > bucket.OverridesAt)
        {
            return null;
        }

        // Under an override, all plans have the same rule. The owner must still learn the plan that applies afterwards.
        return call is { Caller: not null, Override: not null } && call.Caller != bucket.Caller ? null : bucket;
    }

    private Failure? MakeRoom(BucketTable table, OwnedBucket bucket, int bytes) => room.MakeRoom(
        table.Share,
        bucket,
        bytes,
        () => table.DropOne(clock.Now),
        () => Tables.Select(any => any.DropOne(clock.Now)).FirstOrDefault(freed => freed > 0));
}
