using System.Text.Json;
using StackExchange.Redis;
using Throttle.Grains.MemberTables;

namespace Throttle.Persistence.Redis;

/// <summary>The membership tables in the layout of Orleans' provider: one hash for each cluster, with the version and a JSON field for each silo.</summary>
/// <remarks>Orleans' own provider keeps its first connection for ever, so it could not follow a new primary.</remarks>
internal sealed class RedisMembers(Func<Task<RedisLink>> connect, string serviceId) : IMemberRows
{
    private const string VersionField = "Version";
    private const string CreateScript = "return redis.call('HGET', KEYS[1], 'Version') or redis.call('HSET', KEYS[1], 'Version', 0)";

    private const string WriteScript = """
        if redis.call('HGET', KEYS[1], 'Version') ~= ARGV[1] then return 0 end
        redis.call('HSET', KEYS[1], 'Version', unpack(ARGV, 2))
        return 1
        """;

    // A full Redis lets a script write once that has deleted, even nothing. The silo would otherwise look dead.
    private const string ConfirmScript = """
        local row = redis.call('HGET', KEYS[1], ARGV[1])
        return row and redis.pcall('HDEL', KEYS[1], '') and redis.call('HSET', KEYS[1], ARGV[1], (row:gsub('("IAmAliveTime":)"[^"]*"', '%1' .. ARGV[2], 1)))
        """;

    public async Task<IReadOnlyCollection<string>> ListClustersAsync()
    {
        var link = await connect().ConfigureAwait(false);
        var (start, scan, clusters) = (TableOf(""), new RedisScan(link), new HashSet<string>(StringComparer.Ordinal));
        string? cursor = null;
        do
        {
            (var keys, cursor) = await scan.ReadPageAsync($"{RedisScan.Escape(start)}*", cursor, 10_000).ConfigureAwait(false);
            clusters.UnionWith(keys.Select(key => key[start.Length..]));
        }
        while (cursor is not null);

        return clusters;
    }

    public Task CreateAsync(string clusterId) => EvaluateAsync(CreateScript, clusterId);

    public async Task<MembershipTableData?> ReadAsync(string clusterId)
    {
        var link = await connect().ConfigureAwait(false);
        var fields = await link.RunAsync(
            database => RedisErrors.OfHashAsync(database.HashGetAllAsync(TableOf(clusterId), CommandFlags.DemandMaster))).ConfigureAwait(false);
        try
        {
            return Array.Find(fields, field => field.Name == VersionField).Value is { HasValue: true } version
                ? MemberRow.TableOf((int)version, fields.Where(field => field.Name != VersionField).Select(field => EntryOf(JsonElement.Parse($"{field.Value}"))))
                : null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or InvalidCastException or FormatException)
        {
            throw link.Address.Failure($"its key '{TableOf(clusterId)}' is no membership table; use another service id", isRefusal: true);
        }
    }

    public async Task<bool> WriteAsync(string clusterId, int expected, int version, IReadOnlyList<MembershipEntry> rows) => (bool)await EvaluateAsync(
        WriteScript, clusterId, [expected, version, .. rows.SelectMany(row => (RedisValue[])[row.SiloAddress.ToString(), JsonOf(row)])]).ConfigureAwait(false);

    public Task ConfirmAsync(string clusterId, SiloAddress silo, DateTime aliveAt) =>
        EvaluateAsync(ConfirmScript, clusterId, silo.ToString(), JsonSerializer.Serialize(MemberRow.AsUtc(aliveAt)));

    public async Task RemoveAsync(string clusterId, SiloAddress silo)
    {
        var link = await connect().ConfigureAwait(false);
        await link.RunAsync(database => database.HashDeleteAsync(TableOf(clusterId), silo.ToString())).ConfigureAwait(false);
    }

    private static string JsonOf(MembershipEntry row) => JsonSerializer.Serialize(new
    {
        SiloAddress = new { SiloAddress = row.SiloAddress.ToParsableString() },
        row.Status,
        SuspectTimes = (row.SuspectTimes ?? []).Select(vote => new { Item1 = new { SiloAddress = vote.Item1.ToParsableString() }, Item2 = MemberRow.AsUtc(vote.Item2) }),
        row.ProxyPort,
        row.HostName,
        row.SiloName,
        row.RoleName,
        StartTime = MemberRow.AsUtc(row.StartTime),
        IAmAliveTime = MemberRow.AsUtc(row.IAmAliveTime),
    });

    private static MembershipEntry EntryOf(JsonElement row) => new()
    {
        SiloAddress = SiloOf(row.GetProperty("SiloAddress")),
        Status = (SiloStatus)row.GetProperty("Status").GetInt32(),
        SuspectTimes = row.GetProperty("SuspectTimes") is { ValueKind: JsonValueKind.Array } votes
            ? [.. votes.EnumerateArray().Select(vote => Tuple.Create(SiloOf(vote.GetProperty("Item1")), TimeOf(vote, "Item2")))]
            : [],
        ProxyPort = row.GetProperty("ProxyPort").GetInt32(),
        HostName = row.GetProperty("HostName").GetString()!,
        SiloName = row.GetProperty("SiloName").GetString()!,
        RoleName = row.GetProperty("RoleName").GetString(),
        StartTime = TimeOf(row, "StartTime"),
        IAmAliveTime = TimeOf(row, "IAmAliveTime"),
    };

    private static SiloAddress SiloOf(JsonElement silo) => SiloAddress.FromParsableString(silo.GetProperty("SiloAddress").GetString()!);

    private static DateTime TimeOf(JsonElement parent, string name) => parent.GetProperty(name).GetDateTimeOffset().UtcDateTime;

    private async Task<RedisResult> EvaluateAsync(string script, string clusterId, params RedisValue[] values)
    {
        var link = await connect().ConfigureAwait(false);
        return await link.EvaluateAsync(script, TableOf(clusterId), values).ConfigureAwait(false);
    }

    private string TableOf(string clusterId) => $"{serviceId}/members/{clusterId}";
}
