using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <content>Changes of the bucket's limit, which may move the bucket into storage or out of it.</content>
internal sealed partial class DurableBucket
{
    // Whether the bucket began in memory. Storage may then still hold a balance or a quota from an earlier limit of the rule.
    private bool _isUnread;

    // The permits that such a bucket had used when its rule began to need that record; -1 while the rule does not.
    private long _usedUnread = -1;

    /// <summary>Whether the bucket must read its record before it answers.</summary>
    public bool MustRead => _usedUnread >= 0;

    private bool IsInline => BucketGrainKey.IsInline(grain.GrainKey);

    /// <summary>Adapts the bucket to its current rule.</summary>
    public void Adapt(Rule rule)
    {
        var (bucket, now, version) = (Bucket!, grain.Now, grain.Binding.BucketVersion);
        var (before, marks) = (bucket.Spec, IsInline ? default : grain.Binding.Marks);
        CheckForRecord(rule, now);
        if (marks.PurgedAt > version)
        {
            Storage?.DisownChanges();
            _usedUnread = Math.Min(_usedUnread, 0);
        }

        // An equal limit is replaced, too, so that all buckets of a rule share one object.
        bucket = IsInline ? ChangeInline(bucket, rule, now) : KeyLimit.CatchUp(bucket, version, rule, marks, now);
        if (!ReferenceEquals(before, rule.Limit))
        {
            Replace(bucket, now);
        }

        if (Math.Max(marks.PurgedAt, marks.BucketsSince) > version)
        {
            // The old record would be reset again at its next read, so new use needs a new write.
            bucket.ReportStored(null);
            grain.Touch();
        }

        // A silo whose rules lag must not date the state back, or the same purge would hit it twice.
        grain.Binding.BucketVersion = Math.Max(grain.Binding.BucketVersion, grain.Binding.Version);
        DropUnneededRecord();
        if (Storage is null && !MustRead && rule.IsPersisted())
        {
            OpenStorage();
            grain.Touch();
        }
    }

    /// <summary>Changes the bucket to the limit of a caller or an override.</summary>
    public void Follow(Rule rule)
    {
        var (bucket, now) = (Bucket!, grain.Now);
        if (bucket.Spec == rule.Limit)
        {
            // The same numbers for another member of a group: nothing changes that must be stored.
            Bucket = bucket.ChangeTo(rule.Limit, rule.OnChange, now);
            return;
        }

        CheckForRecord(rule, now);
        Replace(KeyLimit.Follow(bucket, rule.Limit, rule.OnChange, now), now);
        grain.Touch();
    }

    /// <summary>
    /// Takes what a new bucket would not have either, because it may have been used before the loss of a silo. A bucket that was created after a loss
    /// only knows how much the limit of its first caller allowed. The next caller may bring a larger one.
    /// </summary>
    public void TakeWhatMayBeLost()
    {
        var now = grain.Now;
        if (Storage is null && grain.Region.IsPresumed
            && Bucket!.Peek(0, now).Remaining - CreateAfterLosses(Bucket.Spec).Peek(0, now).Remaining is > 0 and var excess)
        {
            Bucket.TakeUpTo(excess, now);
        }
    }

    private Bucket ChangeInline(Bucket bucket, Rule rule, long now)
    {
        if (ReferenceEquals(bucket.Spec, rule.Limit))
        {
            return bucket;
        }

        return rule.OnChange == OnChange.Reset || (bucket.Spec.Kind != rule.Limit.Kind && bucket.IsFresh(now))
            ? bucket.ChangeTo(rule.Limit, OnChange.Reset, now)
            : InlineChange.Apply(BucketGrainKey.Parse(grain.GrainKey).RuleId[1..], bucket, rule.Limit, now);
    }

    private void Replace(Bucket changed, long now)
    {
        Bucket = changed;
        grain.DelayDeactivationWhileOwing(now, Bucket.FreshAfter(now));
        grain.Arm();
    }

    /// <summary>Makes the next call read the record, even if the rule keeps its buckets in memory or was removed.</summary>
    /// <returns>Whether the bucket has not read it yet.</returns>
    public bool AskForRecord()
    {
        CheckForRecord(grain.Rule, grain.Now, isWanted: true);
        return MustRead;
    }

    /// <summary>Makes the next call read the record, if the rule would continue or overwrite a record that the bucket has not seen.</summary>
    private void CheckForRecord(Rule? rule, long now, bool isWanted = false)
    {
        if (!_isUnread || !(isWanted || rule?.IsPersisted() == true || grain.Binding.MayHaveRecord) || rule?.Limit is QueueSpec || IsInline)
        {
            _usedUnread = -1;
            return;
        }

        _usedUnread = MustRead ? _usedUnread : KeyLimit.CountsUse(Bucket!.Spec) ? Math.Max(0, Bucket.Run(new MissingOp(), now)) : 0;
        grain.Binding.Forget();
    }

    /// <summary>Adds the balance and the quotas of the record to a bucket that began in memory.</summary>
    private async Task MergeRecordAsync(LimiterSpec limit)
    {
        var storage = _dropped ??= new(grain.Context.Silo, grain.GrainId, this);
        var record = await storage.ReadAsync();
        var earlier = await storage.RestoreAsync(record, limit);
        if (!MustRead || Bucket is not { } bucket)
        {
            return;
        }

        (var now, var used, _isUnread, _usedUnread) = (grain.Now, _usedUnread, false, -1);
        if (earlier is not null)
        {
            OpenStorage();
            var rule = grain.Rule ?? LimitBy.Unlimited("removed") with { OnChange = OnChange.KeepUse };
            KeyLimit.Merge(bucket, used, (SinceWritten(earlier, record!.WrittenAt), record.RulesVersion), rule, grain.Binding.Marks, now);
            grain.Touch();
        }
    }

    /// <summary>Leaves storage if the rule keeps its buckets in memory. A bucket stays there while a balance or a quota rests in it.</summary>
    private void DropUnneededRecord()
    {
        if (Storage is not null && Bucket is { IsBalance: false, Resting: null } && grain.Rule?.IsPersisted() == false)
        {
            DropRecord();
            grain.UpdateDeactivation(grain.Now);
        }
    }
}
