using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Npgsql;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;

namespace Throttle.Silo.Stores;

/// <summary>Records in PostgreSQL. Concurrent reads share one statement, and so do concurrent changes.</summary>
/// <remarks>No transaction spans a round trip, so a silo that freezes holds no locks. Ids are bytes, because <c>text</c> cannot hold NUL.</remarks>
internal sealed class PostgresStore : SharedStore
{
    // An index entry has at most 2,704 bytes. A longer id is cut and gets a hash, and the column long_id has all of it.
    private const int MostIdBytes = 1_000;

    // If several changes name one record, PostgreSQL applies one of them.
    private const string ChangeSql = """
        WITH c AS (SELECT * FROM unnest($1, $2, $3, $4, $5) AS c (id, long_id, expected, tag, value)),
        made AS (INSERT INTO throttle.records SELECT id, long_id, tag, value FROM c WHERE expected IS NULL ORDER BY id ON CONFLICT DO NOTHING RETURNING tag),
        changed AS (UPDATE throttle.records r SET tag = c.tag, value = c.value FROM c
            WHERE r.id = ANY ($1) AND r.id = c.id AND r.tag = c.expected AND c.value IS NOT NULL RETURNING c.tag),
        deleted AS (DELETE FROM throttle.records r USING c WHERE r.id = ANY ($1) AND r.id = c.id AND r.tag = c.expected AND c.value IS NULL RETURNING c.tag)
        TABLE made UNION ALL TABLE changed UNION ALL TABLE deleted
        """;

    private readonly PostgresLink _link;
    private readonly string _serviceId;
    private readonly Batcher<RecordName, RawRecord?> _reads;
    private readonly Batcher<Change, bool> _changes;
    private long _lastTag = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    private PostgresStore(PostgresLink link, string serviceId)
        : base(link.Address, new PostgresMembers(link, serviceId))
    {
        _link = link;
        _serviceId = serviceId;
        _reads = Overlapping<RecordName, RawRecord?>(ReadAllAsync);
        _changes = Overlapping<Change, bool>(ChangeAllAsync);
    }

    public static async Task<PostgresStore> OpenAsync(PostgresAddress address, string serviceId, bool mayCreate, CancellationToken cancellationToken)
    {
        var link = new PostgresLink(address);
        try
        {
            await PostgresSchema.RequireAsync(link, mayCreate).WaitAsync(cancellationToken).ConfigureAwait(false);
            return new(link, serviceId);
        }
        catch
        {
            await link.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public override Task<RawRecord?> ReadAsync(RecordName name) => _reads.RunAsync(name);

    public override Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) => ChangeAsync(name, expected, value);

    public override async Task<bool> DeleteAsync(RecordName name, string expected) => await ChangeAsync(name, expected, null).ConfigureAwait(false) is not null;

    public override async Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count)
    {
        var start = WholeIdOf(prefix);
        var range = KeyRange.Of(start[..Math.Min(start.Length, MostIdBytes)], cursor);
        var rows = await _link.QueryAsync(
            "SELECT tag, value, id, name FROM (SELECT *, sum(octet_length(value)) OVER (ORDER BY id) - octet_length(value) AS ahead FROM ("
                + "SELECT tag, value, id, coalesce(long_id, id) AS name FROM throttle.records WHERE id >= $1 AND id < $2 ORDER BY id LIMIT $3"
                + ") candidates) sized WHERE ahead < $4 ORDER BY id",
            [range.From, range.Below, count, RecordPage.FullBytes],
            row => (Id: row.GetFieldValue<byte[]>(2), Record: RecordOf(NameOf(row.GetFieldValue<byte[]>(3)), row))).ConfigureAwait(false);
        return new(
            [.. rows.Select(row => row.Record).Where(record => record.IsThrottles() && record.Name.Key.StartsWith(prefix?.Key ?? "", StringComparison.Ordinal))],
            rows.Count < count && rows.Sum(row => (long)row.Record.Value.Length) < RecordPage.FullBytes ? null : KeyRange.CursorAfter(rows[^1].Id));
    }

    public override ValueTask DisposeAsync() => _link.DisposeAsync();

    /// <summary>A silent connection then holds up only its own batch. A slow server still leaves connections for the members.</summary>
    private static Batcher<TCall, TResult> Overlapping<TCall, TResult>(Func<TCall[], Task<TResult[]>> run) =>
        new(run, TimeProvider.System) { Patience = TimeSpan.FromMilliseconds(100), MostAtOnce = 3 };

    private static RawRecord RecordOf(RecordName name, NpgsqlDataReader row) =>
        new(name, row.GetInt64(0).ToString(CultureInfo.InvariantCulture), row.GetFieldValue<byte[]>(1));

    private static byte[] Shorten(byte[] id) =>
        id.Length <= MostIdBytes ? id : [.. id.AsSpan(0, MostIdBytes), .. Encoding.ASCII.GetBytes(Convert.ToHexStringLower(SHA256.HashData(id)))];

    private byte[] WholeIdOf(RecordName? name) => Encoding.UTF8.GetBytes($"{_serviceId}/{name}");

    private RecordName NameOf(byte[] wholeId) => RecordName.Parse(Encoding.UTF8.GetString(wholeId)[(_serviceId.Length + 1)..]);

    private async Task<RawRecord?[]> ReadAllAsync(RecordName[] names)
    {
        var records = new RawRecord?[names.Length];
        await _link.QueryAsync(
            "SELECT r.tag, r.value, c.place::integer - 1 FROM unnest($1) WITH ORDINALITY AS c (id, place), "
                + "LATERAL (SELECT tag, value FROM throttle.records WHERE id = c.id LIMIT 1) r",
            [Array.ConvertAll(names, name => Shorten(WholeIdOf(name)))],
            row => records[row.GetInt32(2)] = RecordOf(names[row.GetInt32(2)], row)).ConfigureAwait(false);
        return records;
    }

    private async Task<string?> ChangeAsync(RecordName name, string? expected, byte[]? value)
    {
        var change = new Change(WholeIdOf(name), expected is null ? null : long.Parse(expected, CultureInfo.InvariantCulture), Interlocked.Increment(ref _lastTag), value);
        return await _changes.RunAsync(change, value?.Length ?? 0).ConfigureAwait(false) ? change.Tag.ToString(CultureInfo.InvariantCulture) : null;
    }

    private async Task<bool[]> ChangeAllAsync(Change[] changes)
    {
        object[] columns =
        [
            Array.ConvertAll(changes, change => Shorten(change.WholeId)),
            Array.ConvertAll(changes, change => change.WholeId.Length > MostIdBytes ? change.WholeId : null),
            Array.ConvertAll(changes, change => change.Expected),
            Array.ConvertAll(changes, change => change.Tag),
            Array.ConvertAll(changes, change => change.Value),
        ];
        HashSet<long> made = [.. await _link.QueryAsync(ChangeSql, columns, row => row.GetInt64(0)).ConfigureAwait(false)];
        return Array.ConvertAll(changes, change => made.Contains(change.Tag));
    }

    /// <summary>A write, or without a value a deletion.</summary>
    private sealed record Change(byte[] WholeId, long? Expected, long Tag, byte[]? Value);
}
