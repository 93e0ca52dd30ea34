namespace Throttle.Silo.Stores;

/// <summary>The tables in PostgreSQL. A schema of its own keeps Throttle apart from an application that uses Orleans in the same database.</summary>
/// <remarks>
/// Orleans clients and servers of 0.2.0 use Orleans' ADO.NET membership provider. It dictates the table <c>orleansquery</c>, the parameters of the
/// queries, and the names of the columns that it reads.
/// </remarks>
internal static class PostgresSchema
{
    private const int Format = 1;

    private const string Names = "ARRAY['schema_version', 'records', 'clusters', 'members', 'orleansquery']";
    private const string Found = $"pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'throttle' AND relname = ANY ({Names})";

    // The column long_id tells Throttle's tables from an application's that have the same names.
    private const string Inspect = $"""
        SELECT count(*) = 0, count(*) = cardinality({Names})
            AND bool_or(relname = 'records' AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = 'long_id'))
        FROM {Found}
        """;

    private const string InspectRole = """
        SELECT quote_ident(current_user), coalesce(
            (SELECT has_schema_privilege(oid, 'CREATE') FROM pg_namespace WHERE nspname = 'throttle'),
            has_database_privilege(current_database(), 'CREATE'))
        """;

    // The lock makes concurrent starts wait.
    private const string Create = $"""
        DO $create$ BEGIN
        PERFORM pg_advisory_xact_lock(hashtext('throttle schema'));
        IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'throttle') THEN CREATE SCHEMA throttle; END IF;
        IF NOT EXISTS (SELECT FROM {Found}) THEN
        {Tables}
        {Queries}
        END IF;
        END $create$
        """;

    // Free space in a page lets an update leave the index alone.
    private const string Tables = """
        CREATE TABLE throttle.schema_version (version integer PRIMARY KEY);
        INSERT INTO throttle.schema_version VALUES (1);
        CREATE TABLE throttle.records (id bytea PRIMARY KEY, long_id bytea, tag bigint NOT NULL, value bytea NOT NULL) WITH (fillfactor = 80);
        CREATE TABLE throttle.clusters (cluster text PRIMARY KEY, service text, version integer NOT NULL DEFAULT 0);
        CREATE TABLE throttle.members (
            cluster text REFERENCES throttle.clusters ON DELETE CASCADE, address text, port integer, generation integer,
            siloname text NOT NULL, hostname text NOT NULL, status integer NOT NULL, proxyport integer NOT NULL,
            starttime timestamptz NOT NULL, iamalivetime timestamptz NOT NULL, suspecttimes text,
            PRIMARY KEY (cluster, address, port, generation));
        CREATE TABLE throttle.orleansquery (querykey text PRIMARY KEY, querytext text NOT NULL);
        """;

    private const string IsSilo = "(m.cluster, m.address, m.port, m.generation) = (@DeploymentId, @Address, @Port, @Generation)";
    private const string HasSilo = $"EXISTS (SELECT FROM throttle.members m WHERE {IsSilo})";
    private const string Advance = "UPDATE throttle.clusters SET version = version + 1 WHERE cluster = @DeploymentId AND version = @Version";
    private const string Read = "SELECT c.version, m.* FROM throttle.clusters c LEFT JOIN throttle.members m";

    // Status 6 is dead.
    private const string Queries = $"""
        INSERT INTO throttle.orleansquery VALUES
        ('GatewaysQueryKey', 'SELECT * FROM throttle.members WHERE cluster = @DeploymentId AND status = @Status AND proxyport <> 0'),
        ('MembershipReadAllKey', '{Read} ON m.cluster = c.cluster WHERE c.cluster = @DeploymentId'),
        ('MembershipReadRowKey', '{Read} ON {IsSilo} WHERE c.cluster = @DeploymentId'),
        ('InsertMembershipVersionKey', 'WITH made AS (INSERT INTO throttle.clusters VALUES (@DeploymentId) ON CONFLICT DO NOTHING RETURNING 1)
            SELECT EXISTS (TABLE made)'),
        ('InsertMembershipKey', 'WITH won AS ({Advance} AND NOT {HasSilo} RETURNING cluster),
            made AS (INSERT INTO throttle.members
                SELECT cluster, @Address, @Port, @Generation, @SiloName, @HostName, @Status, @ProxyPort, @StartTime, @IAmAliveTime FROM won RETURNING 1)
            SELECT EXISTS (TABLE made)'),
        ('UpdateMembershipKey', 'WITH won AS ({Advance} AND {HasSilo} RETURNING 1),
            made AS (UPDATE throttle.members m SET status = @Status, suspecttimes = @SuspectTimes, iamalivetime = greatest(iamalivetime, @IAmAliveTime)
                FROM won WHERE {IsSilo} RETURNING 1)
            SELECT EXISTS (TABLE made)'),
        ('UpdateIAmAlivetimeKey', 'UPDATE throttle.members m SET iamalivetime = @IAmAliveTime WHERE {IsSilo}'),
        ('DeleteMembershipTableEntriesKey', 'DELETE FROM throttle.clusters WHERE cluster = @DeploymentId'),
        ('CleanupDefunctSiloEntriesKey', 'DELETE FROM throttle.members WHERE cluster = @DeploymentId AND status = 6 AND iamalivetime < @IAmAliveTime');
        """;

    /// <summary>Checks that the database has Throttle's tables. It needs no right to create anything once they exist.</summary>
    /// <param name="link">The database.</param>
    /// <param name="mayCreate">Whether to create the tables if none of them exists.</param>
    /// <exception cref="Grains.Stores.StoreRefusedException">The tables are missing, are somebody else's, or are too new.</exception>
    public static async Task RequireAsync(PostgresLink link, bool mayCreate)
    {
        var (isEmpty, isOurs) = (await link.QueryAsync(Inspect, [], row => (row.GetBoolean(0), row.GetBoolean(1))).ConfigureAwait(false))[0];
        if (isEmpty && mayCreate)
        {
            await CreateAsync(link).ConfigureAwait(false);
            await RequireAsync(link, mayCreate: false).ConfigureAwait(false);
            return;
        }

        var fault = isEmpty ? "its database has no tables of Throttle; check the address"
            : !isOurs ? "its schema 'throttle' has other tables with the names that Throttle needs, or only some of Throttle's; use another database"
            : await IsNewerAsync(link).ConfigureAwait(false) ? "a newer version of Throttle has changed its tables"
            : null;
        if (fault is not null)
        {
            throw link.Address.Failure(fault, isRefusal: true);
        }
    }

    private static async Task CreateAsync(PostgresLink link)
    {
        var rows = await link.QueryAsync(InspectRole, [], row => (row.GetString(0), row.GetBoolean(1))).ConfigureAwait(false);
        var (role, mayCreate) = rows[0];
        if (!mayCreate)
        {
            var remedy = $"CREATE SCHEMA IF NOT EXISTS throttle; GRANT USAGE, CREATE ON SCHEMA throttle TO {role}";
            throw link.Address.Failure($"its role may not create Throttle's tables; let an administrator run: {remedy}", isRefusal: true);
        }

        await link.QueryAsync(Create, [], _ => 0).ConfigureAwait(false);
    }

    private static async Task<bool> IsNewerAsync(PostgresLink link) =>
        (await link.QueryAsync("SELECT version FROM throttle.schema_version", [], row => row.GetInt32(0)).ConfigureAwait(false)).Exists(format => format > Format);
}
