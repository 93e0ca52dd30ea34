using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Throttle.Core.Queues;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Queues;

/// <summary>One page of dead letters. Memory holds four bytes for each id, and the letters only while they are in use.</summary>
internal sealed class LetterPage
{
    // The memory of a letter beyond its own bytes, and that of a page without letters.
    private const int Overhead = 250;

    private int[] _hashes = [];
    private WorkItem[]? _letters;
    private long _letterBytes;

    /// <summary>Continues with a page that a record names.</summary>
    public LetterPage(LetterPageWire wire, int[] hashes)
    {
        Wire = wire;
        _hashes = hashes;
        State = LetterPageState.Named;
    }

    /// <summary>Creates a page that must be written.</summary>
    public LetterPage(WorkItem[] letters)
    {
        Wire = new(0, letters.Length, letters.Sum(letter => letter.Bytes), letters[0].FailedAt, letters[^1].FailedAt, null);
        Hold(letters);
    }

    public LetterPageWire Wire { get; private set; }

    public LetterPageState State { get; set; }

    /// <summary>The read that is under way, or the last one.</summary>
    public Task Reading { get; set; } = Task.CompletedTask;

    public bool IsInMemory => _letters is not null;

    public long MemoryBytes => Overhead + (_hashes.Length * sizeof(int)) + _letterBytes;

    /// <summary>The numbers of its two records; none if it is not written.</summary>
    public long[] Numbers => State == LetterPageState.Unwritten ? [] : [Wire.Number, Wire.Number + 1];

    /// <summary>The letters that were not removed; none unless the page is in memory.</summary>
    public IEnumerable<WorkItem> Letters => (_letters ?? []).Where((_, place) => !IsRemoved(place));

    /// <summary>Stored data depends on this function: never change it.</summary>
    public static int HashOf(string id) => BinaryPrimitives.ReadInt32LittleEndian(SHA256.HashData(Encoding.ASCII.GetBytes(id)));

    /// <summary>Whether the page may have an id. If storage has lost the hashes, only the letters can tell.</summary>
    public bool MayHave(int hash) => _hashes.Length == 0 || Array.BinarySearch(_hashes, hash) >= 0;

    public void Hold(WorkItem[] letters)
    {
        _letters = letters;
        _letterBytes = letters.Sum(letter => (long)letter.Bytes + Overhead);
        _hashes = [.. Letters.Select(letter => HashOf(letter.Id)).Order()];
    }

    public void Release()
    {
        _letters = null;
        _letterBytes = 0;
    }

    /// <summary>Returns the two records of a page that is in memory.</summary>
    public WorkPageRecord[] ToRecords(long now) =>
        [new() { Items = Array.ConvertAll(_letters!, WorkItemWire.From), WrittenAt = now }, new() { IdHashes = _hashes, WrittenAt = now }];

    public void NoteWritten(long number)
    {
        Wire = Wire with { Number = number };
        State = LetterPageState.Written;
    }

    public void Remove(WorkItem letter)
    {
        var letters = _letters!;
        var place = Array.FindIndex(letters, other => ReferenceEquals(other, letter));

        // A write of the record may still use the former array.
        var removed = Wire.Removed?.ToArray() ?? new byte[(letters.Length + 7) / 8];
        removed[place / 8] |= (byte)(1 << (place % 8));
        Wire = Wire with { Count = Wire.Count - 1, Bytes = Wire.Bytes - letter.Bytes, Removed = removed };
        if (Wire.Count > 0 && letter.FailedAt == Wire.OldestAt)
        {
            Wire = Wire with { OldestAt = Letters.First().FailedAt };
        }

        if (Wire.Count > 0 && letter.FailedAt == Wire.NewestAt)
        {
            Wire = Wire with { NewestAt = Letters.Last().FailedAt };
        }
    }

    private bool IsRemoved(int place) => Wire.Removed is { } removed && (removed[place / 8] & (1 << (place % 8))) != 0;
}
