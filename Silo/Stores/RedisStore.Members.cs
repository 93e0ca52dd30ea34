using System.Text.Json;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace Throttle.Silo.Stores;

/// <content>The membership table, in the layout of Orleans' provider: one hash with the version, and a JSON field for each silo.</content>
internal sealed partial class RedisStore
{
    private const string VersionField = "Version";
    private const string RestoreScript = "return redis.call('HGET', KEYS[1], 'Version') == ARGV[1] and redis.call('HSET', KEYS[1], 'Version', unpack(ARGV, 2))";

    public override void AddClustering(ISiloBuilder silo) => silo.UseRedisClustering(clustering =>
    {
        clustering.ConfigurationOptions = ((RedisAddress)Address).Options;
        clustering.CreateMultiplexer = _ => Task.FromResult((redis, IsShared: true));
    });

    public override Task CreateMembersAsync(string clusterId) => UseAsync(() => _database.HashSetAsync(TableOf(clusterId), VersionField, 0, When.NotExists));

    public override Task RestoreMembersAsync(string clusterId, int expected, int version, IReadOnlyList<MembershipEntry> rows) =>
        RunAsync(RestoreScript, TableOf(clusterId), [expected, version, .. rows.SelectMany(row => (RedisValue[])[row.SiloAddress.ToString(), JsonOf(row)])]);

    public override async Task<int> CountActiveSilosAsync()
    {
        var tables = new HashSet<string>();
        string? cursor = null;
        do
        {
            (var keys, cursor) = await ScanKeysAsync($"{Escape(TableOf(""))}*", cursor, 10_000).ConfigureAwait(false);
            tables.UnionWith(keys);
        }
        while (cursor is not null);

        var since = TimeProvider.System.GetUtcNow() - LongestSilence;
        var fields = await Task.WhenAll(tables.Select(table => UseAsync(() => _database.HashGetAllAsync(table)))).ConfigureAwait(false);
        return fields.SelectMany(table => table).Where(field => field.Name != VersionField).Select(field => JsonElement.Parse(field.Value.ToString())).Count(
            row => (SiloStatus)row.GetProperty("Status").GetInt32() != SiloStatus.Dead && row.GetProperty("IAmAliveTime").GetDateTimeOffset() > since);
    }

    private static string JsonOf(MembershipEntry row) => JsonSerializer.Serialize(new
    {
        SiloAddress = new { SiloAddress = row.SiloAddress.ToParsableString() },
        row.Status,
        SuspectTimes = (row.SuspectTimes ?? []).Select(vote => new { Item1 = new { SiloAddress = vote.Item1.ToParsableString() }, vote.Item2 }),
        row.ProxyPort,
        row.HostName,
        row.SiloName,
        row.RoleName,
        row.StartTime,
        row.IAmAliveTime,
    });

    private string TableOf(string clusterId) => $"{serviceId}/members/{clusterId}";
}
