using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Buckets;

/// <inheritdoc cref="ILongTail"/>
/// <remarks>
/// A row answers by itself where an activated bucket would answer a direct call. Any other plain acquire gets a <see cref="BucketOwner"/> for one call,
/// so that reading, deciding, storing and undoing exist only once.
/// </remarks>
internal sealed class LongTail(IServiceProvider services, SiloContext silo, OwnedBuckets owned, RowSweep rows)
    : ILongTail
{
    // The context creates the application's work processors, which may need a throttle themselves.
    private BucketContext Context => field ??= services.GetRequiredService<BucketContext>();

    public void Start()
    {
        if (silo.Options is { LongTail: true, AskDirectly: true })
        {
            owned.LongTail = this;
        }
    }

    public void Stop() => owned.LongTail = null;

    public OwnedBucket? TryCreateRow(BucketTable table, in BucketCall call)
    {
        var (rules, rule, shard) = (silo.Rules, call.Rule, owned.Shards.Of(table.Owner, call.Key));
        if (shard.State != ShardState.Open || !ReferenceEquals(call.Set, rules.Current) || !NeedsOnlyMemory(rule))
        {
            return null;
        }

        // A grain's key is UTF-8, which changes half of a surrogate pair. The grain would then not find the row.
        if (call.Key.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF'))
        {
            return null;
        }

        var (now, caller) = (silo.Clock.Now, KeyLimit.Recall(rule, call.Caller, null));
        var changedAt = rules.Overrides.LastChange(rule.BucketsId, call.Key, now);
        if (rules.LeftRecords.MayHaveRecord(rule.BucketsId, call.Key, now)
            || !ReferenceEquals(rule, KeyLimit.Choose(new(call.Set, call.Index), call.Key, caller, rules.Overrides, now)))
        {
            return null;
        }

        // Only an owner counts presumed refusals.
        if (Context.Presumptions.Create(rule, shard.LostAt, now) is not null)
        {
            return null;
        }

        var facts = new BucketFacts(owned, rule.Limit, call.Set.Version, BucketHome.Unread)
        {
            Set = call.Set,
            Rule = rule,
            Caller = caller,
            OverridesAt = changedAt,
        };
        var row = new BucketRow(new(owned.Share(facts), Bucket.Create(rule.Limit, now)), now, needsGrain: false);
        return TryAdd(shard, table, call.Key, row) ? row : table.Entries.Find(call.Key);
    }

    public Task<BucketReply[]>? TryAcquireEachAsync(string ruleId, string key, long[] permits, long rulesVersion, string? caller) => TryAnswerAsync(
        ruleId, key, owner => PermitCalls.AnswerAsync(owner, permits, TimeSpan.Zero, rulesVersion, caller, CancellationToken.None));

    public Task<BucketReply[]>? TryAskEachAsync(string owner, string key, InlineCallWire[] calls) =>
        TryAnswerAsync(owner, key, bucket => InlineCalls.AnswerAsync(bucket, calls, CancellationToken.None));

    private static bool NeedsOnlyMemory(Rule rule) => rule is { AcrossRegions: false, Limit: { HasBuckets: true } and not QueueSpec } && !rule.IsPersisted();

    private bool TryAdd(Shard shard, BucketTable table, string key, BucketRow row)
    {
        // The caller may lock other buckets, so none is dropped here.
        if (owned.Room.TryAdd(table.Share, row, owned.Room.OfRowWith(key)) && shard.TryAdd(table, key, row))
        {
            return true;
        }

        table.Vacate(row);
        return false;
    }

    /// <summary>A key that comes again soon gets its grain, which writes ahead and answers direct calls.</summary>
    private Task<BucketReply[]>? TryAnswerAsync(string owner, string key, Func<BucketOwner, ValueTask<BucketReply[]>> answer)
    {
        if (owned.Shards.Of(owner, key).State != ShardState.Open || owned.IsAwake(owner, key))
        {
            return null;
        }

        var grain = GrainId.Create(BucketPlacement.Buckets, BucketGrainKey.Of(owner, key));
        return Context.Idle.IsRare(grain) ? new GrainlessCall(Context, rows, grain).TryRunAsync(answer) : null;
    }
}
