using System.Buffers;
using Orleans.Serialization;
using Orleans.Storage;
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
/// <param name="serializer">Reads and writes Orleans' binary format.</param>
/// <param name="other">The format of an application's provider, usually JSON; null if the store has only binary records.</param>
internal sealed class RecordCodec(Serializer serializer, IGrainStorageSerializer? other)
{
    private const int MostKeptBytes = 16 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    private volatile bool _writesOther;

    // Most records share a few limits, and creating a limiter costs more than reading a record.
    private Core.Limiters.LimiterSpec _lastLimit = KeyLimit.None;

    /// <summary>
    /// Writes all records in the format of the stored rules, and in the binary one if there are none. Silos of 0.3.0 read only the format
    /// that they write, so a store keeps it through an upgrade and a rollback.
    /// </summary>
    public void UseFormatOf(RawRecord? rules) => _writesOther = other is not null && rules is not null && !IsBinary(rules);

    /// <summary>Returns the value to store.</summary>
    public byte[] Write<T>(RecordName name, T record)
    {
        if (_writesOther)
        {
            return other!.Serialize(record).ToArray();
        }

        var buffer = _buffer ?? new();
        buffer.ResetWrittenCount();
        serializer.Serialize(record, buffer);
        _buffer = buffer.Capacity <= MostKeptBytes ? buffer : null;
        return RecordChecksum.Seal(name, buffer.WrittenSpan);
    }

    /// <summary>Deserializes a record of either format; null if it is damaged.</summary>
    public T? ReadAs<T>(RawRecord raw)
    {
        try
        {
            if (RecordChecksum.TryOpen(raw.Name, raw.Value, out var payload) && (other is null || RecordChecksum.StartsBinary(raw.Value)))
            {
                return serializer.Deserialize<T>(payload);
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // An encrypted value can look binary by chance.
        }

        try
        {
            // Orleans' binary serializer would accept a value whose checksum is wrong.
            return other is null or OrleansGrainStorageSerializer ? default : other.Deserialize<T>(new BinaryData(raw.Value));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return default;
        }
    }

    /// <summary>
    /// Deserializes a record; null if it is damaged or missing. A kind that this version does not know is returned as it is.
    /// </summary>
    public object? Read(RawRecord? raw) => raw is null ? null : Try<object>(() => raw.Name.Kind() switch
    {
        RecordNames.Bucket => Checked(raw.Name, ReadAs<BucketRecord>(raw)),
        RecordNames.Ids => ReadAs<IdPageRecord>(raw),
        RecordNames.Work => Checked(raw.Name, ReadAs<WorkRecord>(raw)),
        RecordNames.Items => ReadAs<WorkPageRecord>(raw),
        RecordNames.WorkIndex => ReadAs<WorkIndexRecord>(raw),
        RecordNames.History => ReadAs<RuleHistoryRecord>(raw),
        RecordNames.Overrides => ReadAs<OverrideRecord>(raw),
        "rules" => ReadAs<RulesRecord>(raw),
        VersionFloorRecord.StateName => ReadAs<VersionFloorRecord>(raw),
        SnapshotStore.Kind => ReadAs<SnapshotRecord>(raw),
        SnapshotStore.PageKind => ReadAs<SnapshotPageRecord>(raw),
        QueueClaimRecord.StateName => ReadAs<QueueClaimRecord>(raw),
        "audit" => ReadAs<AuditRecord>(raw),
        "answers" => ReadAs<AnswerRecord>(raw),
        "usage" => ReadAs<UsageRecord>(raw),
        _ => RecordChecksum.TryOpen(raw.Name, raw.Value, out _) ? raw : null,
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
        var bucket = BucketStorage.Restore(record.Limit!, _lastLimit, record.Packed!, paged);
        _lastLimit = bucket.Spec;
        return bucket;
    });

    /// <summary>Returns the entries of a page; null if it is unreadable.</summary>
    public static LedgerEntry[]? NotesOf(IdPageRecord? page) => page is null ? null : Try(() => BucketFormat.ReadPage(page.Notes));

    private static bool IsBinary(RawRecord raw) =>
        RecordChecksum.StartsBinary(raw.Value) && RecordChecksum.TryOpen(raw.Name, raw.Value, out _);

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
