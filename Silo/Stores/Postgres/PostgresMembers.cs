using System.Globalization;
using System.Net;
using System.Text.Json;
using Npgsql;
using Throttle.Grains.MemberTables;

namespace Throttle.Silo.Stores;

/// <summary>The membership tables in PostgreSQL; see <see cref="PostgresSchema"/>.</summary>
/// <remarks>Orleans' own provider finds its queries only through the search path, which a pooler does not pass on.</remarks>
internal sealed class PostgresMembers(PostgresLink link, string serviceId) : IMemberRows
{
    private const string IsSilo = "(cluster, address, port, generation) = ($1, $2, $3, $4)";

    private const string ReadSql = """
        SELECT c.version, address, port, generation, siloname, hostname, status, proxyport, starttime, iamalivetime, coalesce(suspecttimes, '')
        FROM throttle.clusters c LEFT JOIN throttle.members m USING (cluster) WHERE cluster = $1
        """;

    private const string WriteSql = """
        WITH won AS (UPDATE throttle.clusters SET version = $3 WHERE cluster = $1 AND version = $2 RETURNING 1),
        made AS (INSERT INTO throttle.members AS old SELECT m.* FROM won, json_populate_recordset(NULL::throttle.members, $4::json) m
            ON CONFLICT (cluster, address, port, generation)
            DO UPDATE SET status = excluded.status, iamalivetime = greatest(old.iamalivetime, excluded.iamalivetime), suspecttimes = excluded.suspecttimes)
        TABLE won
        """;

    // A sign of life need not be durable, so it waits neither for the disk nor for a standby.
    private const string ConfirmSql = $"UPDATE throttle.members SET iamalivetime = $5 WHERE {IsSilo} RETURNING set_config('synchronous_commit', 'off', true)";

    public async Task<IReadOnlyCollection<string>> ListClustersAsync() =>
        await link.QueryAsync("SELECT cluster FROM throttle.clusters WHERE service = $1", [serviceId], row => row.GetString(0)).ConfigureAwait(false);

    public async Task CreateAsync(string clusterId)
    {
        await PostgresSchema.RequireAsync(link, mayCreate: true).ConfigureAwait(false);

        // Orleans' provider tells clusters apart by their id alone. Two services would become one cluster with two sets of records.
        var services = await link.QueryAsync(
            "INSERT INTO throttle.clusters AS c VALUES ($1, $2) ON CONFLICT (cluster) DO UPDATE SET service = coalesce(c.service, $2) RETURNING service",
            [clusterId, serviceId],
            row => row.GetString(0)).ConfigureAwait(false);
        if (services[0] != serviceId)
        {
            throw link.Address.Failure(
                $"its cluster '{clusterId}' belongs to the service '{services[0]}'; use that --service-id, or another --cluster-id", isRefusal: true);
        }
    }

    public async Task<MembershipTableData?> ReadAsync(string clusterId)
    {
        var rows = await link.QueryAsync(ReadSql, [clusterId], row => (Version: row.GetInt32(0), Entry: row.IsDBNull(1) ? null : EntryOf(row))).ConfigureAwait(false);
        return rows.Count == 0 ? null : MemberRow.TableOf(rows[0].Version, rows.Select(row => row.Entry).OfType<MembershipEntry>());
    }

    public async Task<bool> WriteAsync(string clusterId, int expected, int version, IReadOnlyList<MembershipEntry> rows)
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
            starttime = MemberRow.AsUtc(row.StartTime),
            iamalivetime = MemberRow.AsUtc(row.IAmAliveTime),
            suspecttimes = string.Join('|', (row.SuspectTimes ?? []).Select(vote => $"{vote.Item1.ToParsableString()},{LogFormatter.PrintDate(vote.Item2)}")),
        }));
        return (await link.QueryAsync(WriteSql, [clusterId, expected, version, json], _ => 0).ConfigureAwait(false)).Count > 0;
    }

    public Task ConfirmAsync(string clusterId, SiloAddress silo, DateTime aliveAt) =>
        link.QueryAsync(ConfirmSql, [.. KeyOf(clusterId, silo), MemberRow.AsUtc(aliveAt)], _ => 0);

    public Task RemoveAsync(string clusterId, SiloAddress silo) => link.QueryAsync($"DELETE FROM throttle.members WHERE {IsSilo}", KeyOf(clusterId, silo), _ => 0);

    private static object[] KeyOf(string clusterId, SiloAddress silo) => [clusterId, silo.Endpoint.Address.ToString(), silo.Endpoint.Port, silo.Generation];

    private static MembershipEntry EntryOf(NpgsqlDataReader row) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Parse(row.GetString(1)), row.GetInt32(2), row.GetInt32(3)),
        SiloName = row.GetString(4),
        HostName = row.GetString(5),
        Status = (SiloStatus)row.GetInt32(6),
        ProxyPort = row.GetInt32(7),
        StartTime = row.GetDateTime(8),
        IAmAliveTime = row.GetDateTime(9),
        SuspectTimes = [.. row.GetString(10).Split('|', StringSplitOptions.RemoveEmptyEntries).Select(vote => vote.Split(',')).Select(vote => Tuple.Create(
            SiloAddress.FromParsableString(vote[0]), DateTime.Parse(vote[1], CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal)))],
    };
}
