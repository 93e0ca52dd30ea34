using Throttle.Grains.Rules;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>An export that reads the rules when it begins, and all other records when it ends.</summary>
internal sealed class Backup(Disk disk)
{
    private readonly KeyValuePair<(string State, GrainId Grain), (byte[] Bytes, string Etag)> _rules =
        disk.Records.Single(record => record.Key.State == RuleGrain.StateName);

    /// <summary>Ends the export, and imports it. No silo may run.</summary>
    public void Import()
    {
        disk.Records[_rules.Key] = _rules.Value;
        var floor = new VersionFloor();
        floor.Add(Wire.Read<RulesRecord>(_rules.Value.Bytes));
        foreach (var (_, stored) in disk.Records.Where(record => record.Key.State == RecordNames.Bucket))
        {
            floor.Add(Wire.Read<BucketRecord>(stored.Bytes));
        }

        floor.Add(Wire.Read<SnapshotRecord>(disk.Records[(SnapshotStore.Kind, SnapshotStore.Name.GrainId)].Bytes));
        if (floor.Needed is { } needed)
        {
            disk.Records[(VersionFloorRecord.StateName, _rules.Key.Grain)] = (Wire.Write(needed), "imported");
        }
    }
}
