using Throttle.Core.Buckets;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Queues;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>Deletes the records that hold nothing any more, without activating their grains.</summary>
/// <remarks>
/// A bucket must be full under the limit in its record, and also after the edits and overrides that it has missed. A deletion names
/// the version that was judged, and so loses against a write of the owner. An owner whose record is gone writes a new one.
/// </remarks>
internal sealed class RecordExpiry(
    IRecords records, RecordCodec codec, KeyOverrides overrides, Action<RecordName> reportUnreadable, SweepSchedule? schedule = null)
{
    /// <summary>Deletes the expired records of one page, and returns their number.</summary>
    public async Task<int> SweepAsync(IReadOnlyList<RawRecord> page, RuleSet rules, long now)
    {
        var (expired, oldPages, then) = (new List<RawRecord>(), new List<RawRecord>(), now - BucketStorage.ExpiryMarginTicks);
        foreach (var raw in page)
        {
            var record = codec.Read(raw);
            var bucket = record is BucketRecord stored ? codec.Restore(stored) : null;
            if (record is null || (record is BucketRecord && bucket is null))
            {
                reportUnreadable(raw.Name);
            }

            // A late step of the sweep must not meet a snapshot that is being written. The next start deletes its pages.
            if (raw.Name.Type == SnapshotStore.GrainType)
            {
                continue;
            }

            if (raw.Name.IsPage() && ((record as IdPageRecord)?.WrittenAt ?? (record as WorkPageRecord)?.WrittenAt ?? 0) <= now - PageNumbers.OrphanTicks)
            {
                oldPages.Add(raw);
            }
            else if (bucket is not null ? await HasEndedAsync(raw.Name, (BucketRecord)record!, bucket, rules, then).ConfigureAwait(false) : HasEnded(record as WorkRecord, then))
            {
                expired.Add(raw);
            }
            else
            {
                schedule?.Keep(EstimateEnd(record, bucket, then));
            }
        }

        var deleted = await records.DeleteAllAsync(expired).ConfigureAwait(false);
        var orphans = await Task.WhenAll(oldPages.GroupBy(raw => raw.Name.OwnerOfPage()).Select(DeleteOrphansAsync)).ConfigureAwait(false);
        return deleted + orphans.Sum();
    }

    /// <summary>Returns the instant from which a record may be deleted. Ids, pages and earlier limits can keep it for longer.</summary>
    private static long EstimateEnd(object? record, Bucket? bucket, long then)
    {
        if (record is WorkRecord { Items: [], Failed: [], Ended: [_, ..] ended })
        {
            return ended.Max(item => item.EndedAtTicks) + WorkLimits.RememberedTicks + BucketStorage.ExpiryMarginTicks;
        }

        if (record is not BucketRecord stored || bucket is null or { IsBalance: true })
        {
            return Ticks.Never;
        }

        var endsAt = Math.Max(stored.WrittenAt, Ticks.Add(then, bucket.FreshAfter(then)));
        return endsAt > then ? Ticks.Add(endsAt, BucketStorage.ExpiryMarginTicks) : Ticks.Never;
    }

    private static bool HasEnded(WorkRecord? work, long then) =>
        work is { Items: [], Failed: [], LetterPages: null, Ended: { } ended }
        && Array.TrueForAll(ended, item => item.EndedAtTicks <= then - WorkLimits.RememberedTicks);

    private static bool HaveEnded(IEnumerable<LedgerEntry>? notes, long then) => notes?.All(note => note.ForgottenAt <= then) != false;

    private async ValueTask<bool> HasEndedAsync(RecordName name, BucketRecord record, Bucket bucket, RuleSet rules, long then)
    {
        if (record.WrittenAt > then)
        {
            return false;
        }

        var (bucketsId, key) = BucketGrainKey.Parse(name.Key);
        if (rules.PurgedAt(bucketsId) > record.RulesVersion)
        {
            return true;
        }

        if (bucket.IsBalance || !HaveEnded(bucket.Ids?.All, then) || !bucket.IsFresh(then))
        {
            return false;
        }

        // The look at the bucket has dropped the quotas that rested in it.
        if (PlacedRule.Find(rules, bucketsId) is { } rule
            && LimitHistory.IsBehind(bucket.Spec, record.Followed, rule, key, record.Plan, overrides, then)
            && LimitHistory.TimeInUse(codec.Restore(record)!, record.Followed, rule, key, record.Plan, overrides, then) > 0)
        {
            return false;
        }

        // The newest page is the most likely one to hold a living id.
        foreach (var page in name.PagesOf(record).Reverse())
        {
            if (!HaveEnded(RecordCodec.NotesOf(codec.Read(await records.ReadAsync(page).ConfigureAwait(false)) as IdPageRecord), then))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Deletes the old pages of a bucket or a queue that its record does not name. The pages of an unreadable record stay.</summary>
    private async Task<int> DeleteOrphansAsync(IGrouping<RecordName, RawRecord> pages)
    {
        var owner = await records.ReadAsync(pages.Key).ConfigureAwait(false);
        var orphans = owner is null ? pages : codec.Read(owner) is { } record ? pages.ExceptBy(pages.Key.PagesOf(record), page => page.Name) : [];
        return await records.DeleteAllAsync(orphans).ConfigureAwait(false);
    }
}
