using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;

namespace Throttle.Persistence.Redis;

/// <summary>Records in Redis, in the layout of Orleans' provider: one hash for each record, with the fields <c>etag</c> and <c>data</c>.</summary>
internal sealed class RedisRecords(RedisLink link, string serviceId, TimeProvider time) : IRecords
{
    private const int QueuesAtOnce = 8;
    private const char UnreadMark = '+';

    private readonly RedisReads _reads = new(link, time);
    private readonly RedisWrites _writes = new(link, time);
    private readonly RedisDeletions _deletions = new(link, time);
    private readonly RedisScan _scan = new(link);
    private readonly string _prefix = $"{serviceId}/state/";
    private long _lastTag = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    public async Task<RawRecord?> ReadAsync(RecordName name)
    {
        var raw = await ReadKeyAsync(name).ConfigureAwait(false);
        return RedisReads.IsLeftover(raw) ? null : raw;
    }

    public Task<string?> WriteAsync(RecordName name, string? expected, byte[] value)
    {
        var tag = Interlocked.Increment(ref _lastTag).ToString("x", CultureInfo.InvariantCulture);
        return _writes.RunAsync(new(KeyOf(name), expected ?? "", tag, value), value.Length);
    }

    public Task<bool> DeleteAsync(RecordName name, string expected) => _deletions.RunAsync((KeyOf(name), expected));

    public async Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count)
    {
        var pattern = prefix is { } start
            ? $"{RedisScan.Escape($"{_prefix}{start.Type}/{start.Key}")}*/{RedisScan.Escape(start.State)}"
            : $"{RedisScan.Escape(_prefix)}{RecordNames.GrainPrefix}*/*/*";
        var (keys, next) = cursor is [UnreadMark, ..] ? ParseUnread(cursor) : await _scan.ReadPageAsync(pattern, cursor, count).ConfigureAwait(false);

        // Only queues have large records in large numbers, so they are read a few at a time.
        var areQueues = keys.ToLookup(key => key.StartsWith($"{_prefix}{RecordNames.QueueGrain}/", StringComparison.Ordinal));
        var (records, unread) = (await ReadAllAsync(areQueues[false]).ConfigureAwait(false), areQueues[true].ToArray());
        for (; unread.Length > 0 && records.Sum(record => (long)record.Value.Length) < RecordPage.FullBytes; unread = [.. unread.Skip(QueuesAtOnce)])
        {
            records.AddRange(await ReadAllAsync(unread.Take(QueuesAtOnce)).ConfigureAwait(false));
        }

        var areLeftovers = records.Where(RecordNames.IsThrottles).ToLookup(RedisReads.IsLeftover);
        return new([.. areLeftovers[false]], unread.Length == 0 ? next : CursorOf(unread, next)) { Leftovers = [.. areLeftovers[true]] };
    }

    public Task<string?> FindRiskAsync(bool mustBeDurable) => RedisRisks.FindAsync(link, mustBeDurable);

    public async Task KeepAsync(IReadOnlyList<RawRecord> records)
    {
        try
        {
            var keys = records.Select(raw => KeyOf(raw.Name));
            await link.RunAsync(database => Task.WhenAll(keys.Select(key => database.KeyPersistAsync(key)))).ConfigureAwait(false);
        }
        catch (StoreRefusedException)
        {
            // Throttle needs the right only for a store that another user has written.
        }
    }

    /// <summary>Returns a key of Throttle's that never exists.</summary>
    public static string UnusedKeyOf(string serviceId) => $"{serviceId}/state/throttle-probe/unused/probe";

    /// <summary>Returns a cursor that carries the keys of a page that were not read yet. Redis could answer its own cursor with other keys.</summary>
    private static string CursorOf(string[] unread, string? next) =>
        $"{UnreadMark}{next} {string.Join(' ', unread.Select(key => Convert.ToBase64String(Encoding.UTF8.GetBytes(key))))}";

    private static (string[] Keys, string? Next) ParseUnread(string cursor)
    {
        var parts = cursor[1..].Split(' ');
        return ([.. parts.Skip(1).Select(key => Encoding.UTF8.GetString(Convert.FromBase64String(key)))], parts[0] is "" ? null : parts[0]);
    }

    private Task<RawRecord?> ReadKeyAsync(RecordName name) => _reads.RunAsync((KeyOf(name), name));

    private async Task<List<RawRecord>> ReadAllAsync(IEnumerable<string> keys) =>
        [.. (await Task.WhenAll(keys.Select(key => ReadKeyAsync(NameOf(key[_prefix.Length..])))).ConfigureAwait(false)).OfType<RawRecord>()];

    private static RecordName NameOf(string key)
    {
        var (first, last) = (key.IndexOf('/', StringComparison.Ordinal), key.LastIndexOf('/'));
        return new(key[(last + 1)..], key[..first], key[(first + 1)..last]);
    }

    private string KeyOf(RecordName name) => $"{_prefix}{name.Type}/{name.Key}/{name.State}";
}
