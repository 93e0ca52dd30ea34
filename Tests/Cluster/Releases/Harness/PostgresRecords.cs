namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>Copies Throttle's schema of a PostgreSQL server to and from a file of plain SQL.</summary>
internal static class PostgresRecords
{
    public static async Task SaveAsync(PostgresServer server, string path)
    {
        // Orleans' list of members names the machine and its ports, and holds nothing of Throttle's.
        var dump = await RunAsync(server, "pg_dump", "--schema=throttle", "--no-owner", "--exclude-table-data=throttle.members");

        // Only newer versions of psql know the commands that restrict a script.
        var lines = dump.Split('\n').Where(line => line.Split(' ')[0] is not (@"\restrict" or @"\unrestrict"));
        await File.WriteAllTextAsync(path, string.Join('\n', lines).TrimEnd() + "\n");
    }

    public static Task LoadAsync(PostgresServer server, string path) =>
        File.Exists(path) ? RunAsync(server, "psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1", $"--file={path}") : Task.CompletedTask;

    private static async Task<string> RunAsync(PostgresServer server, string program, params string[] arguments)
    {
        var path = Programs.Find(program) ?? Path.Combine(PostgresServer.ProgramFolder!, program);
        var run = await TestProcess.RunAsync(path, ["--host=127.0.0.1", $"--port={server.Port}", "--username=postgres", .. arguments]);
        return run.ExitCode == 0 ? run.Output : throw new InvalidOperationException($"{program} failed: {run.Error}");
    }
}
