namespace Throttle.Testing;

/// <summary>A PostgreSQL of the test's own, in a temporary folder, on a free port.</summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private const string DebianFolder = "/usr/lib/postgresql";
    private readonly TempFolder _folder = new();
    private TestProcess? _process;

    private PostgresServer()
    {
    }

    /// <summary>The folder of the installed programs; null where there are none. Debian keeps them out of the PATH.</summary>
    public static string? ProgramFolder { get; } = Path.GetDirectoryName(
        Programs.Find("initdb") is { } found ? File.ResolveLinkTarget(found, returnFinalTarget: true)?.FullName ?? found
        : (Directory.Exists(DebianFolder) ? Directory.GetFiles(DebianFolder, "initdb", SearchOption.AllDirectories).Max(StringComparer.Ordinal) : null));

    /// <summary>The reason why tests with PostgreSQL are skipped; null where it is installed.</summary>
    public static string? Missing => ProgramFolder is null ? "PostgreSQL is not installed." : null;

    /// <summary>The port on 127.0.0.1.</summary>
    public int Port { get; } = FreePorts.Take();

    /// <summary>The address, as Npgsql takes it.</summary>
    public string ConnectionString => FormattableString.Invariant($"Host=127.0.0.1;Port={Port};Database=postgres;Username=postgres;{Patience.OfPostgres}");

    /// <summary>Starts it, and returns once it answers.</summary>
    public static Task<PostgresServer> StartAsync() => StartAsync(server => server.StartEmptyAsync());

    /// <summary>Starts a standby that streams from this server.</summary>
    public Task<PostgresServer> StartStandbyAsync() => StartAsync(standby => standby.CreateAndStartAsync(
        "pg_basebackup", "--host=127.0.0.1", FormattableString.Invariant($"--port={Port}"), "--username=postgres", "--write-recovery-conf", "--checkpoint=fast", "--no-sync"));

    /// <summary>Starts it after <see cref="StopAsync"/>, on its port, but without its data.</summary>
    public Task StartEmptyAsync() => CreateAndStartAsync("initdb", "--username=postgres", "--auth=trust", "--no-sync", "--no-locale", "--encoding=UTF8");

    /// <summary>Stops it, and ends all connections. A kill would leave its shared memory behind.</summary>
    public async Task StopAsync()
    {
        await using var process = _process;
        _process = null;
        if (process is { HasExited: false })
        {
            process.Interrupt();
            await process.WaitForExitAsync();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }

    private static async Task<PostgresServer> StartAsync(Func<PostgresServer, Task> start)
    {
        var server = new PostgresServer();
        try
        {
            await Unprivileged.OwnAsync(server._folder);
            await start(server);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private async Task CreateAndStartAsync(string program, params string[] arguments)
    {
        Directory.CreateDirectory(_folder.PathOf("data")).Delete(recursive: true);
        await using var creation = Run(program, arguments);
        Assert.True(await creation.WaitForExitAsync() == 0, creation.Printed);
        _process = Run("postgres", "-h", "127.0.0.1", "-p", FormattableString.Invariant($"{Port}"), "-k", "", "-c", "fsync=off", "-c", "shared_buffers=16MB");
        await _process.WaitForErrorAsync("database system is ready to accept");
    }

    private TestProcess Run(string program, params string[] arguments) =>
        Unprivileged.Start(_folder, Path.Combine(ProgramFolder!, program), ["-D", _folder.PathOf("data"), .. arguments]);
}
