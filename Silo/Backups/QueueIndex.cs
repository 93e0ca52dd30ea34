using Throttle.Grains.Queues;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Silo.Backups;

/// <summary>Builds the index of queues from their records. Work that the index lacks would wait until somebody uses its key.</summary>
internal sealed class QueueIndex(RecordCodec codec)
{
    private readonly HashSet<string> _queues = new(StringComparer.Ordinal);

    public void Add(IEnumerable<RawRecord> page) =>
        _queues.UnionWith(page.Where(raw => raw.Name.State == RecordNames.Work && codec.Read(raw) is WorkRecord { Items.Length: > 0 }).Select(raw => raw.Name.Key));

    public Task WriteAsync(IRecords records) => Task.WhenAll(_queues.GroupBy(RecordNames.OfIndex).Select(
        part => records.PutAsync(part.Key, codec.Write(part.Key, new WorkIndexRecord { Queues = [.. part], Stamp = Guid.NewGuid() }))));
}
