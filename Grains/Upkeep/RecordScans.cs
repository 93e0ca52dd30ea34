using System.Runtime.CompilerServices;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>Operations on whole stores.</summary>
internal static class RecordScans
{
    /// <summary>The number of records that bulk work handles at once.</summary>
    public const int PageSize = 500;

    /// <summary>Reads all pages of a scan; see <see cref="IRecords.ScanAsync"/>.</summary>
    public static IAsyncEnumerable<IReadOnlyList<RawRecord>> PagesAsync(
        this IRecords records, RecordName? prefix, CancellationToken cancellationToken) =>
        records.ScanAllAsync(prefix, cancellationToken).Select(page => page.Records);

    /// <summary>Like <see cref="PagesAsync"/>, with the leftovers.</summary>
    public static async IAsyncEnumerable<RecordPage> ScanAllAsync(
        this IRecords records, RecordName? prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? cursor = null;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            var page = await records.ScanAsync(prefix, cursor, PageSize).ConfigureAwait(false);
            cursor = page.Next;
            yield return page;
        }
        while (cursor is not null);
    }

    /// <summary>Whether a scan finds a record.</summary>
    public static ValueTask<bool> HasAnyAsync(this IRecords records, RecordName? prefix, CancellationToken cancellationToken) =>
        records.PagesAsync(prefix, cancellationToken).AnyAsync(page => page.Count > 0, cancellationToken);

    /// <summary>Deletes those of the records that have not changed since they were read, and returns their number.</summary>
    public static async Task<int> DeleteAllAsync(this IRecords records, IEnumerable<RawRecord> read) =>
        (await Task.WhenAll(read.Select(raw => records.DeleteAsync(raw.Name, raw.Tag))).ConfigureAwait(false)).Count(isDeleted => isDeleted);

    /// <summary>Writes a record whether it exists or not, to a store that no silo uses.</summary>
    public static async Task PutAsync(this IRecords records, RecordName name, byte[] value)
    {
        if (await records.WriteAsync(name, null, value).ConfigureAwait(false) is null
            && await records.ReadAsync(name).ConfigureAwait(false) is var found && found?.Value.AsSpan().SequenceEqual(value) != true
            && await records.WriteAsync(name, found?.Tag, value).ConfigureAwait(false) is null)
        {
            throw new IOException("Another program writes to the store. Stop it, and repeat the command.");
        }
    }
}
