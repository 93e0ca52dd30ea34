using Throttle.Grains.Rules;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>Finds out from the records of a store whether it needs a <see cref="VersionFloorRecord"/>.</summary>
internal sealed class VersionFloor
{
    private long _ofRules;
    private long _ofBuckets;

    /// <summary>The record to store; null if the rules are as new as every bucket.</summary>
    public VersionFloorRecord? Needed => _ofBuckets > _ofRules ? new() { Version = _ofBuckets } : null;

    /// <summary>Looks at a record of any kind.</summary>
    public void Add(object? record)
    {
        _ofRules = (record as RulesRecord)?.Rules?.Version ?? _ofRules;
        _ofBuckets = Math.Max(_ofBuckets, (record as BucketRecord)?.RulesVersion ?? 0);
        _ofBuckets = Math.Max(_ofBuckets, (record as SnapshotRecord)?.FindValid().Max(entry => (long?)entry.RulesVersion) ?? 0);
    }

    public void Add(IEnumerable<RawRecord> page, RecordCodec codec)
    {
        foreach (var raw in page.Where(raw => raw.Name.State is RecordNames.Bucket or RuleGrain.StateName or SnapshotStore.Kind))
        {
            Add(codec.Read(raw));
        }
    }

    public Task WriteAsync(IRecords records, RecordCodec codec) =>
        Needed is { } floor ? records.PutAsync(RecordNames.Floor, codec.Write(RecordNames.Floor, floor)) : Task.CompletedTask;
}
