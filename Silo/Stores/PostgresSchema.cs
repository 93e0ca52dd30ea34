namespace Throttle.Silo.Stores;

/// <summary>The tables in PostgreSQL, and the queries that Orleans' ADO.NET membership provider looks up by name.</summary>
/// <remarks>The provider dictates the table <c>orleansquery</c>, the parameters, and the names of the columns that it reads.</remarks>
internal static class PostgresSchema
{
    /// <summary>A schema of its own keeps Throttle apart from an application that uses Orleans in the same database.</summary>
    public const string Name = "throttle";

    public const int Format = 1;

    /// <summary>Creates what is missing. It needs no right to create anything once the tables exist. The lock makes concurrent starts wait.</summary>
    public const string Create = $"""
        DO $create$ BEGIN
        PERFORM pg_advisory_xact_lock(hashtext('throttle schema'));
        IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'throttle') THEN CREATE SCHEMA throttle; END IF;
        IF NOT EXISTS (SELECT FROM pg_tables WHERE schemaname = 'throttle' AND tablename = 'schema_version') THEN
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
}
