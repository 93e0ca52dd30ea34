using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Drops the rows of buckets that are full again, and wakes those that need their grain, or a first record after an edit.
/// </summary>
internal sealed class RowSweep(SiloContext silo, OwnedBuckets owned)
{
    private const int WokenTogether = 256;

    // Each sweep checks some rows of a table, enough for all of them in about a minute. It goes on for as long as a quarter of them changes.
    private const int LeastChecked = 2_000;
    private const int SweepsOfPass = 240;
    private const int CheckedForChange = 4;
    private const int MostMoved = 10_000;

    // Neighboring shards share a dictionary, which never shrinks. If they were unpacked together, each one in turn would grow large.
    // An odd stride reaches every shard.
    private const int ShardStride = 1_565;

    private static readonly TimeSpan CrowdedPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    // Returns no permits. Unlike a look, it loads the bucket even if its rule was removed.
    private static readonly ReturnOp Load = new(default) { IsOfBalance = true };

    private readonly Lock _gate = new();
    private readonly Dictionary<BucketTable, IEnumerator<KeyValuePair<string, OwnedBucket>>> _hands = [];
    private readonly TokenBucketReferences _references = new(silo.Grains);

    // The version of the rules at the start of each table's latest pass, unless that pass has found a bucket that lacks its record.
    private readonly Dictionary<BucketTable, long> _checkedVersions = [];

    // If full rows could stay again as soon as there are few, most new ones would live long enough for the collector to copy them twice.
    private long _crowdedUntil;
    private int _nextShard;

    public void Start() =>
        silo.Loops.Repeat("The sweep of sleeping buckets", () => silo.Clock.Now < _crowdedUntil ? CrowdedPause : Pause, SweepAsync);

    /// <summary>Checks some rows of each table.</summary>
    public Task SweepAsync()
    {
        // After a slow start, the silo goes on without the rules.
        if (!silo.Rules.Ready.IsCompleted)
        {
            return Task.CompletedTask;
        }

        var due = new List<Row>();
        lock (_gate)
        {
            if (owned.Room.Asleep > silo.Options.FewActivations)
            {
                _crowdedUntil = silo.Clock.Now + OwnedBucket.CollectionAge;
            }

            foreach (var table in owned.Tables.Where(NeedsSweep))
            {
                Sweep(table, due);
            }

            SweepPacked();
        }

        return WakeAsync(due, silo.Draining);
    }

    /// <summary>Starts the grain of a bucket.</summary>
    public async Task ActivateAsync(string grainKey) =>
        await _references.Create(grainKey).LeaveAsync(Guid.Empty, CancellationToken.None).ConfigureAwait(false);

    private void SweepPacked()
    {
        if (owned.PackedCount == 0)
        {
            return;
        }

        // Packs take their room from what the rows have left free.
        var overfull = owned.ShardedTables.Where(table => table.IsOverfull).ToArray();
        var shards = owned.Shards.All;
        for (int visited = 0, moved = 0; visited < shards.Count && moved < MostMoved; visited++)
        {
            _nextShard = (_nextShard + ShardStride) % shards.Count;
            var shard = shards[_nextShard];
            moved += shard.PackedCount > 0 || overfull.Length > 0 ? shard.SweepPacked(overfull) : 0;
        }
    }

    private bool NeedsSweep(BucketTable table)
    {
        if (table.Asleep > 0 || _hands.ContainsKey(table))
        {
            return true;
        }

        return PersistedRuleOf(table) is { } rule && _checkedVersions.GetValueOrDefault(table) != rule.Set.Version;
    }

    private void Sweep(BucketTable table, List<Row> due)
    {
        var persisted = PersistedRuleOf(table);
        if (!_hands.TryGetValue(table, out var hand))
        {
            hand = table.Entries.GetEnumerator();
            _hands[table] = hand;
            _checkedVersions[table] = persisted?.Set.Version ?? 0;
        }

        var now = silo.Clock.Now;
        for (var left = LeastChecked + (table.Asleep / SweepsOfPass); left > 0; left--)
        {
            if (!hand.MoveNext())
            {
                _hands.Remove(table);
                return;
            }

            var (key, bucket) = hand.Current;
            if (bucket.Room > 0 && bucket.WakeAt <= now)
            {
                due.Add(new(table, key, bucket));
            }
            else if (bucket.IsAsleep && TryShrink(new(table, key, bucket), now))
            {
                left += CheckedForChange;
            }
            else if (persisted is { } rule && bucket.Room > 0 && bucket.IsUnstoredBefore(rule.Set.Version))
            {
                due.Add(new(table, key, bucket, LacksRecord: true));
                _checkedVersions.Remove(table);
            }
        }
    }

    private PlacedRule? PersistedRuleOf(BucketTable table)
    {
        var set = silo.Rules.Current;
        var index = set.IndexOfBuckets(table.Owner);
        return index >= 0 && set.Rules[index] is { Limit: not QueueSpec } rule && rule.IsPersisted() ? new(set, index) : null;
    }

    private bool TryShrink(Row row, long now)
    {
        lock (row.Bucket)
        {
            if (row.Bucket is BucketRow busy && now - busy.RepeatedAt < silo.Options.IdleTime.Ticks)
            {
                return false;
            }

            // If it has a plan, or if there are few, a full bucket stays as long as its activation would.
            var mayEnd = row.Bucket is not BucketRow { EndsAt: var fullAt } || now - fullAt >= OwnedBucket.CollectionAge
                || (now < _crowdedUntil && !row.Bucket.HasPlan);
            if (mayEnd && row.Table.Drop(row.Key, row.Bucket, now, isUrgent: false) > 0)
            {
                return true;
            }

            var isPacked = row.Bucket is BucketRow { Room: > 0 } sleeping && sleeping.TryPack();
            if (isPacked)
            {
                row.Table.Share.Weigh(row.Bucket);
            }

            return isPacked;
        }
    }

    /// <summary>A row whose call fails stays for the next sweep.</summary>
    private async Task WakeAsync(IEnumerable<Row> rows, CancellationToken cancellationToken)
    {
        foreach (var some in rows.Chunk(WokenTogether).TakeWhile(_ => !cancellationToken.IsCancellationRequested))
        {
            // The order of a table differs from process to process.
            var waking = Task.WhenAll(some.OrderBy(row => row.GrainKey, StringComparer.Ordinal).Select(WakeAsync));
            waking.Ignore();
            await waking.WaitAsync(Pause, silo.RealTime, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WakeAsync(Row row)
    {
        if (row.Bucket.IsAsleep && row.Table.Drop(row.Key, row.Bucket, silo.Clock.Now, isUrgent: false) > 0)
        {
            return;
        }

        if (row.Bucket is not StoredRow && !row.LacksRecord)
        {
            await ActivateAsync(row.GrainKey).ConfigureAwait(false);
        }
        else if (BucketGrainKey.IsInline(row.GrainKey))
        {
            await _references.Create(row.GrainKey).AskAsync(InlineCalls.Look, CancellationToken.None).ConfigureAwait(false);
        }
        else
        {
            var grain = _references.Create(row.GrainKey);
            await grain.RunAsync(Load, silo.Rules.Current.Version, cancellationToken: CancellationToken.None).ConfigureAwait(false);
        }
    }

    private readonly record struct Row(BucketTable Table, string Key, OwnedBucket Bucket, bool LacksRecord = false)
    {
        public string GrainKey => BucketGrainKey.Of(Table.Owner, Key);
    }
}
