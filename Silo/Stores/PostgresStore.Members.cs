using System.Text.Json;
using Orleans.Configuration;

namespace Throttle.Silo.Stores;

/// <content>The membership table; see <see cref="PostgresSchema"/>.</content>
internal sealed partial class PostgresStore
{
    private const string RestoreSql = """
        WITH won AS (UPDATE throttle.clusters SET version = $3 WHERE cluster = $1 AND version = $2 RETURNING 1)
        INSERT INTO throttle.members SELECT m.* FROM won, json_populate_recordset(NULL::throttle.members, $4::json) m
        ON CONFLICT (cluster, address, port, generation)
        DO UPDATE SET status = excluded.status, iamalivetime = excluded.iamalivetime, suspecttimes = excluded.suspecttimes
        """;

    public override void AddClustering(ISiloBuilder silo) =>
        silo.UseAdoNetClustering((AdoNetClusteringSiloOptions clustering) => (clustering.Invariant, clustering.DataSource) = ("Npgsql", _primary));

    public override async Task CreateMembersAsync(string clusterId)
    {
        await CreateSchemaAsync().ConfigureAwait(false);

        // Orleans' provider tells clusters apart by their id alone. Two services would become one cluster with two sets of records.
        var services = await QueryAsync(
            "INSERT INTO throttle.clusters AS c VALUES ($1, $2) ON CONFLICT (cluster) DO UPDATE SET service = coalesce(c.service, $2) RETURNING service",
            [clusterId, _serviceId],
            row => row.GetString(0)).ConfigureAwait(false);
        if (services[0] != _serviceId)
        {
            throw FailureOf(Address, $"its cluster '{clusterId}' belongs to the service '{services[0]}'; use that --service-id, or another --cluster-id", isRefusal: true);
        }
    }

    public override Task RestoreMembersAsync(string clusterId, int expected, int version, IReadOnlyList<MembershipEntry> rows)
    {
        var json = JsonSerializer.Serialize(rows.Select(row => new
        {
            cluster = clusterId,
            address = row.SiloAddress.Endpoint.Address.ToString(),
            port = row.SiloAddress.Endpoint.Port,
            generation = row.SiloAddress.Generation,
            siloname = row.SiloName,
            hostname = row.HostName,
            status = row.Status,
            proxyport = row.ProxyPort,
            starttime = DateTime.SpecifyKind(row.StartTime, DateTimeKind.Utc),
            iamalivetime = DateTime.SpecifyKind(row.IAmAliveTime, DateTimeKind.Utc),
            suspecttimes = string.Join('|', (row.SuspectTimes ?? []).Select(vote => $"{vote.Item1.ToParsableString()},{LogFormatter.PrintDate(vote.Item2)}")),
        }));
        return QueryAsync(RestoreSql, [clusterId, expected, version, json], _ => 0);
    }

    public override async Task<int> CountActiveSilosAsync() => (await QueryAsync(
        "SELECT 1 FROM throttle.members JOIN throttle.clusters USING (cluster) WHERE service = $1 AND status <> $2 AND iamalivetime > $3",
        [_serviceId, (int)SiloStatus.Dead, TimeProvider.System.GetUtcNow() - LongestSilence],
        _ => 0).ConfigureAwait(false)).Count;
}
