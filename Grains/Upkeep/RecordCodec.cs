using Orleans.Serialization;
using Throttle.Core.Buckets;
using Throttle.Grains.Audit;
using Throttle.Grains.Idempotency;
using Throttle.Grains.Queues;
using Throttle.Grains.Rules;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;
using Throttle.Grains.Usage;

namespace Throttle.Grains.Upkeep;

/// <summary>Converts between raw records and the objects of their grains.</summary>
internal sealed class RecordCodec(Serializer serializer)
{
    // Most records share a few limits, and creating a limiter costs more than reading a record.
    private Core.Limiters.LimiterSpec _lastLimit = KeyLimit.None;

    /// <summary>Returns the value to store.</summary>
    public byte[] Write<T>(RecordName name, T record) => RecordChecksum.Seal(name, serializer.SerializeToArray(record));

    /// <summary>Deserializes a record; null if it is damaged or missing. A kind of record that this version does not know is returned as it is.</summary>
    public object? Read(RawRecord? raw) => raw is null || !RecordChecksum.TryOpen(raw.Name, raw.Value, out var payload) ? null : Try<object>(() => raw.Name.Kind() switch
    {
        RecordNames.Bucket => Checked(raw.Name, serializer.Deserialize<BucketRecord>(payload)),
        RecordNames.Ids => serializer.Deserialize<IdPageRecord>(payload),
        RecordNames.Work => Checked(raw.Name, serializer.Deserialize<WorkRecord>(payload)),
        RecordNames.Items => serializer.Deserialize<WorkPageRecord>(payload),
        RecordNames.WorkIndex => serializer.Deserialize<WorkIndexRecord>(payload),
        RecordNames.History => serializer.Deserialize<RuleHistoryRecord>(payload),
        RecordNames.Overrides => serializer.Deserialize<OverrideRecord>(payload),
        "rules" => serializer.Deserialize<RulesRecord>(payload),
        VersionFloorRecord.StateName => serializer.Deserialize<VersionFloorRecord>(payload),
        SnapshotStore.Kind => serializer.Deserialize<SnapshotRecord>(payload),
        SnapshotStore.PageKind => serializer.Deserialize<SnapshotPageRecord>(payload),
        "audit" => serializer.Deserialize<AuditRecord>(payload),
        "answers" => serializer.Deserialize<AnswerRecord>(payload),
        "usage" => serializer.Deserialize<UsageRecord>(payload),
        _ => raw,
    });

    /// <summary>Whether the grain of a record could use it. Records of version 0.1.0 have no checksum, so this also looks at the content.</summary>
    public bool IsReadable(RawRecord raw) => Read(raw) switch
    {
        BucketRecord bucket => Restore(bucket) is not null,
        IdPageRecord page => NotesOf(page) is not null,
        RulesRecord { Rules: { } rules } => Try(rules.ToRuleSet) is not null,
        var other => other is not null,
    };

    /// <summary>Restores a bucket only to look at it; null if its state is unreadable.</summary>
    public Bucket? Restore(BucketRecord record, IEnumerable<LedgerEntry>? paged = null) => Try(() =>
    {
        var bucket = BucketStorage.Restore(record.Limit!, _lastLimit, (record.WholeState ?? record.State)!, paged);
        _lastLimit = bucket.Spec;
        return bucket;
    });

    /// <summary>Returns the entries of a page; null if it is unreadable.</summary>
    public static LedgerEntry[]? NotesOf(IdPageRecord? page) => page is null ? null : Try(() => BucketFormat.ReadPage(page.Notes));

    private static object? Checked(RecordName name, object? record)
    {
        // This throws for pages that cannot exist.
        _ = name.PagesOf(record).LongCount();
        return name.IsOfBucket() ? record : null;
    }

    private static T? Try<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception)
        {
            // Damaged bytes can cause any exception.
            return null;
        }
    }
}
