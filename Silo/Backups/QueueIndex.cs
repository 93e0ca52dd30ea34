using Throttle.Grains.Queues;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Silo.Backups;

/// <summary>Builds the indexes of queues from their records. Work that the index lacks would wait until somebody uses its key.</summary>
internal sealed class QueueIndex(RecordCodec codec)
{
    private readonly HashSet<(string Part, string Queue)> _entries = [];

    public void Add(IEnumerable<RawRecord> page)
    {
        foreach (var raw in page.Where(raw => raw.Name.State == RecordNames.Work))
        {
            var (work, queue) = (codec.Read(raw) as WorkRecord, raw.Name.Key);
            _entries.UnionWith(work?.HasWork() == true ? [(WorkIndex.KeyOf(queue), queue)] : []);
            _entries.UnionWith(work?.HasDeadLetters() == true ? [(WorkIndex.DeadLetterKeyOf(queue), queue)] : []);
        }
    }

    public Task WriteAsync(IRecords records) => Task.WhenAll(_entries.GroupBy(entry => RecordNames.OfIndex(entry.Part), entry => entry.Queue).Select(
        part => records.PutAsync(part.Key, codec.Write(part.Key, new WorkIndexRecord { Queues = [.. part], Stamp = Guid.NewGuid() }))));
}
