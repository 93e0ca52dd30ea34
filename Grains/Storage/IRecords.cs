namespace Throttle.Grains.Storage;

/// <summary>The raw records of one service in SQLite, Redis or PostgreSQL. Any text is a valid key. Safe for concurrent use.</summary>
/// <remarks>
/// Concurrent calls share round trips and commits, so bulk work starts many calls before it awaits them. A failure of the store is an
/// <see cref="IOException"/>, whose message contains no key. A change that fails in this way may have been made all the same.
/// </remarks>
internal interface IRecords
{
    /// <summary>Reads a record; null if there is none.</summary>
    Task<RawRecord?> ReadAsync(RecordName name);

    /// <summary>Writes a record, if it has the expected tag.</summary>
    /// <param name="name">The record.</param>
    /// <param name="expected">The tag that the record must have; null if there must be no record.</param>
    /// <param name="value">The bytes to store; see <see cref="RecordChecksum"/>.</param>
    /// <returns>The new tag; null if nothing was written.</returns>
    Task<string?> WriteAsync(RecordName name, string? expected, byte[] value);

    /// <summary>Deletes a record, if it has the expected tag.</summary>
    /// <returns>Whether the record was deleted.</returns>
    Task<bool> DeleteAsync(RecordName name, string expected);

    /// <summary>
    /// Reads one page of Throttle's own records. A record that exists throughout a scan is on at least one page. Redis has no order, can repeat a
    /// record, and can return an empty page or more than <paramref name="count"/> records. A page ends early once it has
    /// <see cref="RecordPage.FullBytes"/>, so a store of large queues needs no more memory than any other.
    /// </summary>
    /// <param name="prefix">The state name and the grain type of the records, and the start of their keys; null for all records.</param>
    /// <param name="cursor">The <see cref="RecordPage.Next"/> of the previous page; null for the first page.</param>
    /// <param name="count">The size of the page, at least 1.</param>
    /// <exception cref="FormatException">The cursor is not from this kind of store.</exception>
    /// <exception cref="ScanInterruptedException">The scan cannot keep its promise.</exception>
    Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count);

    /// <summary>Removes the bytes of deleted records from the store's files, if the store lets a client do so. Only SQLite does.</summary>
    /// <returns>False if another program's read keeps the bytes for now.</returns>
    Task<bool> ScrubAsync() => Task.FromResult(true);

    /// <summary>Describes the settings of the store that put data at risk, without its address; null if there are none.</summary>
    /// <param name="mustBeDurable">Whether the rules have balances or stored queues, for which every write counts.</param>
    Task<string?> FindRiskAsync(bool mustBeDurable) => Task.FromResult<string?>(null);

    /// <summary>Removes the time to live that Orleans' Redis provider gives to records if it has an <c>EntryExpiry</c>.</summary>
    Task KeepAsync(IReadOnlyList<RawRecord> records) => Task.CompletedTask;
}
