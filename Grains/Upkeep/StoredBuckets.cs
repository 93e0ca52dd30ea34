using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <inheritdoc cref="IStoredBuckets"/>
internal sealed class StoredBuckets(IRecords records, RecordCodec codec, UnreadableRecords unreadable, SiloContext context) : IStoredBuckets, IDisposable
{
    private const int PagesAtOnce = 16;

    private readonly SortedKeys _keys = new(records, context.RealTime);

    public Task<string[]> KeysAsync(Rule rule, string? after, int limit, CancellationToken cancellationToken) =>
        _keys.ListAsync(RecordNames.OfBucket(rule, ""), after, limit, cancellationToken);

    public async Task<ListedBucket?> ShowAsync(RuleSet set, Rule rule, string key)
    {
        var name = RecordNames.OfBucket(rule, key);
        var raw = await records.ReadAsync(name).ConfigureAwait(false);
        var record = codec.Read(raw) as BucketRecord;
        if (raw is null || set.PurgedAt(rule.BucketsId) > record?.RulesVersion)
        {
            return null;
        }

        if (record is null || codec.Restore(record, await ReadHoldsAsync(name, record).ConfigureAwait(false)) is not { } bucket)
        {
            unreadable.Report(name);
            return new(new RuleDecision(rule, key, Failure.Of(FailureReason.Storage)));
        }

        var now = context.Clock.Now;
        var placed = PlacedRule.Find(set, rule.BucketsId) ?? PlacedRule.Removed(rule.BucketsId);
        var followed = record.Followed;
        bucket = LimitHistory.Replay(bucket, ref followed, placed, key, record.Plan, context.Rules.Overrides, now);
        var chosen = KeyLimit.Choose(placed, key, (rule.Plans is null ? null : record.Plan) ?? KeyLimit.PlanOf(rule, bucket), context.Rules.Overrides, now);
        bucket = KeyLimit.CatchUp(bucket, followed.Version, chosen, set.MarksOf(rule.BucketsId), now);
        return ListedBucket.Of(rule, key, bucket.Run(new StandingOp(), now));
    }

    public async Task<bool> RemoveUnreadableAsync(GrainId bucket)
    {
        try
        {
            return await unreadable.RemoveAsync(RecordName.Of(RecordNames.Bucket, bucket)).ConfigureAwait(false)
                | await unreadable.RemoveAsync(RecordName.Of(RecordNames.Work, bucket)).ConfigureAwait(false);
        }
        catch (IOException)
        {
            return false;
        }
    }

    public void Dispose() => _keys.Dispose();

    /// <summary>Reads the only ids that change a state by themselves: those of holds that return their permits when they expire.</summary>
    private async Task<List<LedgerEntry>> ReadHoldsAsync(RecordName name, BucketRecord record)
    {
        var holds = new Dictionary<Guid, LedgerEntry>();
        foreach (var some in name.PagesOf(record).Chunk(PagesAtOnce))
        {
            var pages = await Task.WhenAll(some.Select(records.ReadAsync)).ConfigureAwait(false);
            foreach (var note in pages.SelectMany(page => RecordCodec.NotesOf(codec.Read(page) as IdPageRecord) ?? []))
            {
                holds.Remove(note.Id);
                if (note is RequestEntry { ReturnsAtEnd: true, HasEnded: false })
                {
                    holds.Add(note.Id, note);
                }
            }
        }

        return [.. holds.Values];
    }
}
