using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using StackExchange.Redis;
using Throttle.Grains.Storage;
using Throttle.Server.Hosting;

namespace Throttle.Silo.Stores;

/// <summary>Records in Redis, in the layout of Orleans' provider: one hash for each record, with the fields <c>etag</c> and <c>data</c>.</summary>
/// <remarks>The client pipelines concurrent commands.</remarks>
internal sealed partial class RedisStore(StoreAddress address, string serviceId, IConnectionMultiplexer redis) : SharedStore(address)
{
    // Orleans' provider can leave a cleared record behind, with a tag of this length and no data. Our tags are shorter, so an emptied record is damage.
    private const int OrleansTagLength = 32;

    private const string WriteScript = """
        local tag = redis.call('HGET', KEYS[1], 'etag') or ''
        if tag ~= ARGV[1] and not (ARGV[1] == '' and #tag == 32 and redis.call('HSTRLEN', KEYS[1], 'data') == 0) then return 0 end
        redis.call('HSET', KEYS[1], 'etag', ARGV[2], 'data', ARGV[3])
        return 1
        """;

    private const string DeleteScript = "return (redis.call('HGET', KEYS[1], 'etag') or '') == ARGV[1] and redis.call('DEL', KEYS[1]) or 0";

    private static readonly RedisValue[] Fields = ["etag", "data"];
    private readonly IDatabase _database = redis.GetDatabase();
    private readonly string _prefix = $"{serviceId}/state/";
    private long _lastTag = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    public static async Task<RedisStore> OpenAsync(RedisAddress address, string serviceId)
    {
        try
        {
            return new(address, serviceId, await ConnectionMultiplexer.ConnectAsync(address.Options.Clone()).ConfigureAwait(false));
        }
        catch (Exception e) when (IsOfRedis(e))
        {
            throw Explain(address, e);
        }
    }

    public override async Task<RawRecord?> ReadAsync(RecordName name)
    {
        var fields = await UseAsync(() => _database.HashGetAsync(KeyOf(name), Fields, CommandFlags.DemandMaster)).ConfigureAwait(false);
        var (tag, value) = ((string?)fields[0], (byte[]?)fields[1] ?? []);
        return value.Length == 0 && tag?.Length is null or OrleansTagLength ? null : new(name, tag ?? "", value);
    }

    public override async Task<string?> WriteAsync(RecordName name, string? expected, byte[] value)
    {
        var tag = Interlocked.Increment(ref _lastTag).ToString("x", CultureInfo.InvariantCulture);
        return (bool)await RunAsync(WriteScript, KeyOf(name), [expected ?? "", tag, value]).ConfigureAwait(false) ? tag : null;
    }

    public override async Task<bool> DeleteAsync(RecordName name, string expected) =>
        (bool)await RunAsync(DeleteScript, KeyOf(name), [expected]).ConfigureAwait(false);

    public override async Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count)
    {
        var pattern = prefix is { } start ? $"{Escape($"{_prefix}{start.Type}/{start.Key}")}*/{Escape(start.State)}" : $"{Escape(_prefix)}*/*/*";
        var (keys, next) = await ScanKeysAsync(pattern, cursor, count).ConfigureAwait(false);
        var records = await Task.WhenAll(keys.Select(key => ReadAsync(NameOf(key[_prefix.Length..])))).ConfigureAwait(false);
        return new([.. records.OfType<RawRecord>()], next);
    }

    public override ValueTask DisposeAsync() => redis.DisposeAsync();

    private static bool IsOfRedis(Exception e) => e is RedisException or RedisCommandException or TimeoutException;

    private static IOException Explain(StoreAddress address, Exception e) => e switch
    {
        RedisConnectionException { FailureType: ConnectionFailureType.AuthenticationFailure } =>
            FailureOf(address, "authentication failed; check the user, the password and the TLS certificate", isRefusal: true),
        RedisConnectionException => FailureOf(address, "there is no connection"),
        TimeoutException => FailureOf(address, "it does not answer"),
        _ => FailureOf(address, Errors.FirstLine(e).Split(" script: ")[0]),
    };

    private static RecordName NameOf(string key)
    {
        var (first, last) = (key.IndexOf('/', StringComparison.Ordinal), key.LastIndexOf('/'));
        return new(key[(last + 1)..], key[..first], key[(first + 1)..last]);
    }

    private static string Escape(string text) =>
        text.Aggregate(new StringBuilder(), (escaped, c) => (c is '*' or '?' or '[' or ']' or '\\' ? escaped.Append('\\') : escaped).Append(c)).ToString();

    private string KeyOf(RecordName name) => $"{_prefix}{name.Type}/{name.Key}/{name.State}";

    private Task<RedisResult> RunAsync(string script, string key, RedisValue[] values) =>
        UseAsync(() => _database.ScriptEvaluateAsync(script, new RedisKey[] { key }, values, CommandFlags.DemandMaster));

    /// <summary>Scans one primary after the other. A cursor is the id of a node in Redis Cluster, a dot, and the cursor of that node.</summary>
    private async Task<(string[] Keys, string? Next)> ScanKeysAsync(string pattern, string? cursor, int count)
    {
        var shards = await UseAsync(ShardsAsync).ConfigureAwait(false);
        var parts = cursor?.Split('.') ?? [shards[0].Id, "0"];
        var at = Array.FindIndex(shards, shard => shard.Id == parts[0]);
        if (at < 0 || parts.Length != 2 || !ulong.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            throw new FormatException("The cursor belongs to another list, or Redis has changed its primaries since.");
        }

        object[] arguments = [parts[1], "MATCH", pattern, "COUNT", count];
        var page = await UseAsync(() => shards[at].Server is { } server
            ? server.ExecuteAsync(0, "SCAN", arguments)
            : _database.ExecuteAsync("SCAN", arguments, CommandFlags.DemandMaster)).ConfigureAwait(false);
        var next = (string)page[0]!;
        return ((string[])page[1]!, next != "0" ? $"{parts[0]}.{next}" : at + 1 < shards.Length ? $"{shards[at + 1].Id}.0" : null);
    }

    private async Task<(string Id, IServer? Server)[]> ShardsAsync()
    {
        if (redis.GetServers().Where(server => server.ServerType == ServerType.Cluster).MaxBy(server => server.IsConnected) is not { } any)
        {
            return [("r", null)];
        }

        var cluster = await any.ClusterNodesAsync().ConfigureAwait(false);
        return [.. cluster!.Nodes.Where(node => !node.IsReplica && node.Slots.Count > 0)
            .OrderBy(node => node.Slots[0].From)
            .Select(node => (node.NodeId, (IServer?)redis.GetServer(node.EndPoint!)))];
    }

    private async Task<T> UseAsync<T>(Func<Task<T>> command)
    {
        try
        {
            return await command().ConfigureAwait(false);
        }
        catch (Exception e) when (IsOfRedis(e))
        {
            throw Explain(Address, e);
        }
    }
}
