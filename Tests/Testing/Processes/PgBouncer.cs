namespace Throttle.Testing;

/// <summary>A PgBouncer of the test's own, in transaction mode and otherwise with its defaults.</summary>
public sealed class PgBouncer : IAsyncDisposable
{
    private static readonly string? Program = Programs.Find("pgbouncer");

    private readonly TempFolder _folder = new();
    private TestProcess? _process;

    private PgBouncer()
    {
    }

    /// <summary>The reason why tests with PgBouncer are skipped; null where it is installed.</summary>
    public static string? Missing => PostgresServer.Missing ?? (Program is null ? "pgbouncer is not installed." : null);

    /// <summary>The port on 127.0.0.1.</summary>
    public int Port { get; } = FreePorts.Take();

    /// <summary>Starts it in front of a server, for the role postgres.</summary>
    public static async Task<PgBouncer> StartAsync(PostgresServer postgres)
    {
        ArgumentNullException.ThrowIfNull(postgres);
        var pooler = new PgBouncer();
        try
        {
            var settings = pooler._folder.Write("pgbouncer.ini", FormattableString.Invariant($"""
                [databases]
                * = host=127.0.0.1 port={postgres.Port}
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = {pooler.Port}
                unix_socket_dir =
                auth_type = trust
                auth_file = {pooler._folder.Write("users.txt", "\"postgres\" \"\"")}
                pool_mode = transaction
                """));
            await Unprivileged.OwnAsync(pooler._folder);
            pooler._process = Unprivileged.Start(pooler._folder, Program!, settings);
            await pooler._process.WaitForErrorAsync("process up");
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await (_process?.DisposeAsync() ?? default);
        _folder.Dispose();
    }
}
