using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Routing;

/// <summary>Answers a batch for the buckets of this silo, and asks each other silo once for all of its buckets.</summary>
internal sealed class BatchRouter(
    BatchAnswers answers, LateReplies late, OwnedBuckets owned, ShardDirectory shards, SiloAgents agents, ILocalSiloDetails self)
    : ILocalSilo
{
    private readonly int _owner = self.SiloAddress.GetConsistentHashCode();

    private bool IsOnlySilo => agents.ActiveSilos is [var only] && only.Equals(self.SiloAddress);

    public bool Is(int owner) => owner == _owner || IsOnlySilo;

    public bool IsInactiveEverywhere(string owner, string key) => owned.Shards.Of(owner, key).State == ShardState.Open && !owned.IsAwake(owner, key);

    public Task<BucketReply[]>? TryAskWithoutGrainAsync(RemoteCall[] asks)
    {
        if (owned.LongTail is not { } longTail || !Array.TrueForAll(asks, static ask => ask.MayBeImmediate))
        {
            return null;
        }

        var call = asks[0].Call;
        return asks[0].Inline is { } inline
            ? longTail.TryAskEachAsync(BucketGrainKey.OwnerOfInline(inline.Space), call.Key, Array.ConvertAll(asks, static ask => ask.Inline!.Value.Wire))
            : longTail.TryAcquireEachAsync(
                call.Rule.BucketsId, call.Key, Array.ConvertAll(asks, static ask => ask.Call.Permits), call.Set.Version, call.Caller);
    }

    public async ValueTask<BucketReply[]> AskEachAsync(BatchWire batch, TimeSpan patience)
    {
        if (answers.MayBeAbandoned(batch))
        {
            return await answers.AskAsync(batch, patience).ConfigureAwait(false);
        }

        var silos = agents.ActiveSilos is { Length: > 0 } active ? active : [self.SiloAddress];
        if (Array.Find(silos, silo => silos.Length == 1 || silo.GetConsistentHashCode() == batch.Silo) is { } named)
        {
            // No other answer waits for this one. The caller has its own deadline, and may need to return what is granted after it.
            return await AskSiloAsync(named, batch, patience, Timeout.InfiniteTimeSpan).ConfigureAwait(false);
        }

        // If the silo of a shard is not known, this one asks the bucket's grain.
        var replies = new BucketReply[batch.Keys.Length];
        var parts = answers.AskOwned(batch, replies)
            .GroupBy(i => shards.Find(owned.Shards.Of(batch.Owners[batch.OwnerOf[i]], batch.Keys[i])) ?? self.SiloAddress);
        await Task.WhenAll(parts.Select(async part =>
        {
            int[] places = [.. part];
            var theirs = await AskSiloAsync(part.Key, batch.Only(places), patience, patience).ConfigureAwait(false);
            for (var i = 0; i < places.Length; i++)
            {
                replies[places[i]] = theirs[i];
            }
        })).ConfigureAwait(false);
        return replies;
    }

    public Task<BucketReply> GetLateReplyAsync(int silo, Guid id) =>
        silo == _owner ? late.GetAsync(id) : agents.GetLateReplyAsync(silo, id);

    private ValueTask<BucketReply[]> AskSiloAsync(SiloAddress silo, BatchWire batch, TimeSpan patience, TimeSpan longestWait) =>
        silo.Equals(self.SiloAddress)
            ? answers.AskAsync(batch, patience)
            : new(answers.TryAsync(silo, batch, () => ForwardAsync(silo, batch, patience), longestWait));

    private ValueTask<BucketReply[]> ForwardAsync(SiloAddress silo, BatchWire batch, TimeSpan patience) =>
        agents.AskEachAsync(silo, batch, TimeShares.Forwarded(patience), owned.Clock.Now, _owner);
}
