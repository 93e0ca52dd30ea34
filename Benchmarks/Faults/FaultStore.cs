using Throttle.Benchmarks.Programs;
using Throttle.Testing;

namespace Throttle.Benchmarks.Faults;

/// <summary>The store of a cluster: Redis or PostgreSQL. Both acknowledge a write only when it is on the disk.</summary>
/// <param name="machine">The store's machine.</param>
/// <param name="folder">The folder for its data.</param>
/// <param name="isPostgres">Whether it is PostgreSQL.</param>
internal sealed class FaultStore(Machine machine, string folder, bool isPostgres)
{
    public Node Node { get; } = isPostgres
        ? new(machine, 5432, Postgres("postgres", "-D", folder, "-h", $"{machine.Address}", "-k", ""))
        : new(machine, 6379, [InstalledPrograms.Find("redis-server")!, "--protected-mode", "no", "--save", "", "--appendonly", "yes", "--appendfsync", "always", "--dir", folder]);

    /// <summary>The option with which a silo uses the store.</summary>
    public string[] Option => isPostgres ? ["--postgres", $"Host={machine.Address};Username=postgres"] : ["--redis", $"{Node.Endpoint}"];

    /// <summary>Starts the store without any data.</summary>
    public async Task StartEmptyAsync()
    {
        Directory.CreateDirectory(folder).Delete(recursive: true);
        Directory.CreateDirectory(folder);
        if (isPostgres)
        {
            var command = Postgres("initdb", "-D", folder, "--username=postgres", "--no-sync", "--no-locale");
            await InstalledPrograms.RunAsync(command[0], command[1..]);
            await File.WriteAllTextAsync(Path.Combine(folder, "pg_hba.conf"), "host all all samenet trust\n");
        }

        await Node.StartAsync();
    }

    /// <summary>PostgreSQL does not run as root, which this process is within its namespace.</summary>
    private static string[] Postgres(string program, params string[] arguments) =>
        ["unshare", "--map-user=65534", "--map-group=65534", Path.Combine(PostgresServer.ProgramFolder!, program), .. arguments];
}
