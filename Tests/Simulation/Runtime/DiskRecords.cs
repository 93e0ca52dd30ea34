using Throttle.Core.Rules;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Lets the product's expiry of records read and delete on the simulated disk.</summary>
internal sealed class DiskRecords(Disk disk) : IRecords
{
    /// <summary>Deletes the expired records.</summary>
    public Task SweepAsync(IRules rules, DateTimeOffset now)
    {
        var expiry = new RecordExpiry(
            this, new(Wire.Serializer, null), rules.Overrides, name => throw new InvalidDataException($"{name} is unreadable."));
        RawRecord[] all = [.. disk.Records.Keys.Select(place => Find(RecordName.Of(place.State, place.Grain))!)];
        return expiry.SweepAsync(all, rules.Current, now.UtcTicks);
    }

    public Task<RawRecord?> ReadAsync(RecordName name) => Task.FromResult(Find(name));

    public Task<bool> DeleteAsync(RecordName name, string expected) =>
        Task.FromResult(Find(name)?.Tag == expected && disk.Records.Remove((name.State, name.GrainId)));

    public Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) => throw new NotSupportedException();

    public Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count) => throw new NotSupportedException();

    private RawRecord? Find(RecordName name) =>
        disk.Records.TryGetValue((name.State, name.GrainId), out var record) ? new(name, record.Etag, record.Bytes) : null;
}
