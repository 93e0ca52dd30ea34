using Npgsql;
using Throttle.Server.Hosting;
using Throttle.Silo.Stores;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>Servers whose login changes, or may do little.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LoginTests : IDisposable
{
    private const string Credit = "POST /v1/buckets/prepaid/a/credit {'permits':5}";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [RedisFact]
    public async Task Redis_EndsThePasswordOfTheFile_TheNewOneIsRead()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.TellAsync(RedisRightsTests.UserOfTheManual);

        await ChangeAsync(
            "Cluster:RedisFile",
            $"{redis.ConnectionString},user=throttle,password=PASSWORD",
            $"{redis.ConnectionString},user=throttle,password=SECOND",
            () => redis.TellAsync("ACL SETUSER throttle >SECOND <PASSWORD\r\nCLIENT KILL USER throttle"));
    }

    [PostgresFact]
    public async Task Postgres_EndsTheRoleOfTheFile_TheNewOneIsRead()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await RunAsync(postgres, "CREATE ROLE one LOGIN; CREATE ROLE two LOGIN IN ROLE one; CREATE SCHEMA throttle AUTHORIZATION one");

        await ChangeAsync(
            "Cluster:PostgresFile",
            $"{postgres.ConnectionString};Username=one",
            $"{postgres.ConnectionString};Username=two",
            () => RunAsync(
                postgres, "ALTER ROLE one NOLOGIN", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'one'"));
    }

    [PostgresFact]
    public async Task Postgres_RoleMayNotCreate_TheErrorHasStatementsThatHelp()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await RunAsync(postgres, "CREATE ROLE \"My app\" LOGIN");
        await using var server = new DataServer { SharedStore = ("Cluster:Postgres", $"{postgres.ConnectionString};Username=My app") };

        var thrown = await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync());
        await RunAsync(postgres, thrown.Message.Split("run: ")[1].TrimEnd('.'));

        await server.StartAsync();
        await server.SendAsync(Credit);
    }

    [Theory]
    [InlineData("pgbouncer=true&connection_limit=1")]
    [InlineData("sslmode=disable&supa=base-pooler.x")]
    public void Url_OfAHostedPooler_IsAccepted(string query) =>
        Assert.Equal(
            "db.example.com", PostgresAddress.Parse($"postgres://app:secret@db.example.com:6543/app?{query}", _ => null).Settings.Host);

    private static async Task RunAsync(PostgresServer postgres, params string[] statements)
    {
        await using var source = NpgsqlDataSource.Create(postgres.ConnectionString);
        foreach (var statement in statements)
        {
            await using var command = source.CreateCommand(statement);
            await command.ExecuteNonQueryAsync();
        }
    }

    private async Task ChangeAsync(string setting, string before, string after, Func<Task> endLogin)
    {
        await using var server = new DataServer { SharedStore = (setting, _folder.Write("store", before)) };
        await server.StartAsync();
        await server.SendAsync(Credit);

        _folder.Write("store", $"{after}\r\n");
        await endLogin();

        await Eventually.IsTrueAsync(CanReadAsync, "the server connects again");
        await server.StartAsync();
        Assert.Equal(5, await server.RemainingAsync("prepaid/a"));

        async Task<bool> CanReadAsync()
        {
            Task reading = server.Records.ReadAsync(DataServer.Bucket("prepaid/a"));
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return reading.IsCompletedSuccessfully;
        }
    }
}
