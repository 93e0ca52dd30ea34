using Throttle.Testing;

namespace Throttle.Tests.Harness.Restarts;

/// <summary>An empty store with a rule file, and the servers on it.</summary>
internal sealed class TrialStore(string kind) : IAsyncDisposable
{
    public const string Sqlite = "SQLite";
    public const string Redis = "Redis";
    public const string Postgres = "PostgreSQL";

    private readonly TempFolder _folder = new();
    private RedisServer? _redis;
    private PostgresServer? _postgres;

    public static string[] Kinds { get; } = [Sqlite, Redis, Postgres];

    public List<TrialServer> Servers { get; } = [];

    /// <summary>Starts the store and its servers. SQLite has only one.</summary>
    public async Task StartAsync(string rules, int servers)
    {
        _redis = kind == Redis ? await RedisServer.StartAsync() : null;
        _postgres = kind == Postgres ? await PostgresServer.StartAsync() : null;
        var file = _folder.Write("rules.yaml", rules);
        while (Servers.Count < (kind == Sqlite ? 1 : servers))
        {
            Servers.Add(new(["--rules", file, .. NextOptions()]));
        }

        await Task.WhenAll(Servers.Select(server => server.StartAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in Servers.Concat<IAsyncDisposable?>([_redis, _postgres]).OfType<IAsyncDisposable>())
        {
            await part.DisposeAsync();
        }

        _folder.Dispose();
    }

    private string[] NextOptions()
    {
        string[] member = ["--advertised-address", "127.0.0.1", "--silo-port", $"{FreePorts.Take()}"];
        return kind switch
        {
            Redis => ["--redis", _redis!.ConnectionString, .. member],
            Postgres => ["--postgres", _postgres!.ConnectionString, .. member],
            _ => ["--data", _folder.PathOf("data")],
        };
    }
}
