using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Queues;
using Throttle.Grains.Rules;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>The names under which the grains store their records. Stored data depends on them, so they never change.</summary>
internal static class RecordNames
{
    public const string Bucket = "bucket";
    public const string Ids = IdPages.Kind;
    public const string Items = WorkPages.Kind;
    public const string Work = "work";
    public const string WorkIndex = "work-index";
    public const string History = "rule-history";
    public const string Overrides = "overrides";
    public const string GrainPrefix = "throttle-";
    public const string TokenGrain = "throttle-token-bucket";
    public const string QueueGrain = "throttle-leaky-bucket";

    public static RecordName Rules { get; } = new("rules", "throttle-rules", IRuleGrain.Key);

    public static RecordName Floor { get; } = Rules with { State = VersionFloorRecord.StateName };

    /// <summary>The <see cref="ClockMark"/>.</summary>
    public static RecordName Clock { get; } = new("clock", "throttle-sweep", "clock");

    public static RecordName Claim { get; } = new(QueueClaimRecord.StateName, QueueClaimRecord.GrainType, QueueClaimRecord.StateName);

    /// <summary>The marker of an import that has not finished.</summary>
    public static RecordName Import { get; } = new("import", "throttle-import", "unfinished");

    public static IEnumerable<RecordName> OverridePages => Enumerable.Range(0, StoredOverrides.PageCount).Select(number => Rules with { State = $"{Overrides}-{number}" });

    /// <summary>Returns the state name without the number of a page.</summary>
    public static string Kind(this RecordName name) => name.State != WorkIndex && name.State.LastIndexOf('-') is > 0 and var end ? name.State[..end] : name.State;

    /// <summary>
    /// Whether a record is provably Throttle's. An application's grains share the keys of a service in Redis. A record of 0.1.0 or of an own silo
    /// has no checksum, so its name must prove it. A checksum stands for a later release's kind of record, or for a damaged name.
    /// </summary>
    public static bool IsThrottles(this RawRecord raw) => RecordChecksum.IsSealed(raw.Value) || (raw.Name.Type, raw.Name.Kind()) is
        (TokenGrain or QueueGrain, Bucket or Ids)
        or (QueueGrain, Work or Items)
        or ("throttle-work-index", WorkIndex)
        or ("throttle-rules", RuleGrain.StateName or VersionFloorRecord.StateName or History or Overrides)
        or (SnapshotStore.GrainType, SnapshotStore.Kind or SnapshotStore.PageKind)
        or (QueueClaimRecord.GrainType, QueueClaimRecord.StateName)
        or ("throttle-audit", "audit")
        or ("throttle-answers", "answers")
        or ("throttle-usage", "usage");

    /// <summary>Whether an import or a server derives the record from the others, so that an export leaves it out.</summary>
    public static bool IsDerived(this RecordName name) => name.State == WorkIndex || name == Floor || name == Clock || name == Claim;

    /// <summary>Whether a record belongs to the grain of a bucket.</summary>
    public static bool IsOfBucket(this RecordName name) => name.Type is TokenGrain or QueueGrain && name.Key.IndexOf('/', StringComparison.Ordinal) > 0;

    public static RecordName OfBucket(Rule rule, string key) => new(Bucket, rule.Limit is QueueSpec ? QueueGrain : TokenGrain, BucketGrainKey.Of(rule.BucketsId, key));

    public static RecordName OfIndex(string part) => Queues.WorkIndex.RecordOf(part);

    /// <summary>Whether a record is a page, which counts only while the record of its bucket, queue or snapshot names it.</summary>
    public static bool IsPage(this RecordName name) => name.Kind() is Ids or Items or SnapshotStore.PageKind;

    /// <summary>Returns the record that names a page.</summary>
    public static RecordName OwnerOfPage(this RecordName page) => page.Kind() switch
    {
        Ids => page with { State = Bucket },
        Items => page with { State = Work },
        _ => SnapshotStore.Name,
    };

    /// <summary>Returns the pages that a record names, the oldest first.</summary>
    public static IEnumerable<RecordName> PagesOf(this RecordName name, object? record) => record switch
    {
        BucketRecord bucket => PageNumbers.FromRuns(bucket.Pages).Select(number => name with { State = PageNumbers.NameOf(Ids, number) }),
        WorkRecord work => WorkPages.NumbersOf(work).Concat(LetterPages.NumbersOf(work))
            .Select(number => name with { State = PageNumbers.NameOf(Items, number) }),
        SnapshotRecord snapshots => snapshots.FindValid().SelectMany(entry => entry.ListPages()).Select(SnapshotStore.NameOfPage),
        _ => [],
    };
}
