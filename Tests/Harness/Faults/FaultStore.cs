using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Faults;

/// <summary>The store of a cluster: Redis or PostgreSQL. Both acknowledge a write only when it is on the disk.</summary>
/// <param name="machine">The store's machine.</param>
/// <param name="folder">The folder for its data.</param>
/// <param name="isPostgres">Whether it is PostgreSQL.</param>
internal sealed class FaultStore(Machine machine, string folder, bool isPostgres)
{
    public Node Node { get; } = isPostgres
        ? new(machine, 5432, Postgres("postgres", "-D", folder, "-h", $"{machine.Address}", "-k", ""))
        : new(machine, 6379, [InstalledPrograms.Find("redis-server")!, "--protected-mode", "no", "--save", "", "--appendonly", "yes", "--appendfsync", "always", "--dir", folder]);

    /// <summary>Returns the option with which a silo uses the store under a name or an address.</summary>
    public string[] OptionAt(string host) => isPostgres ? ["--postgres", $"Host={host};Username=postgres"] : ["--redis", $"{host}:{Node.Endpoint.Port}"];

    /// <summary>Runs commands of Redis or statements of PostgreSQL, one after the other.</summary>
    public async Task<string> TellAsync(params string[] commands)
    {
        var answer = "";
        foreach (var command in commands)
        {
            answer = await (isPostgres
                ? InstalledPrograms.RunAsync(Path.Combine(PostgresServer.ProgramFolder!, "psql"), "-XAt", "-h", $"{machine.Address}", "-U", "postgres", "-c", command)
                : InstalledPrograms.RunAsync("redis-cli", ["-h", $"{machine.Address}", .. command.Split(' ')]));
        }

        return answer;
    }

    /// <summary>Starts the store as an asynchronous replica of another one.</summary>
    public async Task StartAsReplicaAsync(FaultStore primary)
    {
        if (isPostgres)
        {
            var command = Postgres("pg_basebackup", "-D", folder, "-h", $"{primary.Node.Machine.Address}", "-U", "postgres", "-R", "--checkpoint=fast", "--no-sync");
            await InstalledPrograms.RunAsync(command[0], command[1..]);
            await Node.StartAsync();
            return;
        }

        await StartEmptyAsync();
        await primary.TellAsync("config set repl-diskless-sync-delay 0");
        await TellAsync($"replicaof {primary.Node.Machine.Address} {primary.Node.Endpoint.Port}");
        await Eventually.IsTrueAsync(async () => (await TellAsync("info replication")).Contains("master_link_status:up", StringComparison.Ordinal), "the replica follows");
    }

    /// <summary>Makes a replica a primary.</summary>
    public Task PromoteAsync() => TellAsync(isPostgres ? "SELECT pg_promote()" : "replicaof no one");

    /// <summary>Makes the primary read-only, and keeps its connections open, as a managed database does.</summary>
    public Task DemoteAsync(FaultStore successor) => isPostgres
        ? TellAsync("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
        : TellAsync($"replicaof {successor.Node.Machine.Address} {successor.Node.Endpoint.Port}");

    /// <summary>Starts the store without any data.</summary>
    public async Task StartEmptyAsync()
    {
        Directory.CreateDirectory(folder).Delete(recursive: true);
        Directory.CreateDirectory(folder);
        if (isPostgres)
        {
            var command = Postgres("initdb", "-D", folder, "--username=postgres", "--no-sync", "--no-locale");
            await InstalledPrograms.RunAsync(command[0], command[1..]);
            await File.WriteAllTextAsync(Path.Combine(folder, "pg_hba.conf"), "host all all samenet trust\nhost replication all samenet trust\n");
        }

        await Node.StartAsync();
    }

    /// <summary>PostgreSQL does not run as root, which this process is within its namespace.</summary>
    private static string[] Postgres(string program, params string[] arguments) =>
        ["unshare", "--map-user=65534", "--map-group=65534", Path.Combine(PostgresServer.ProgramFolder!, program), .. arguments];
}
