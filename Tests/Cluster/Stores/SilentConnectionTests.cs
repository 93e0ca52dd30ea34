using Npgsql;
using Throttle.Silo.Stores;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Stores;

[Trait("Category", "Exhaustive")]
public sealed class SilentConnectionTests
{
    [PostgresFact]
    public async Task Write_HangsOnItsConnection_LaterOnesTakeAnother()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await using var store = await SharedStore.ConnectAsync(PostgresAddress.Parse(postgres.ConnectionString), "shop", true, default);
        var tag = await store.WriteAsync(DataServer.Bucket("paid/locked"), null, [1]);
        await using var source = NpgsqlDataSource.Create(postgres.ConnectionString);
        await using var other = await source.OpenConnectionAsync();
        await using var transaction = await other.BeginTransactionAsync();
        await using var locking = new NpgsqlCommand("SELECT FROM throttle.records FOR UPDATE", other);
        await locking.ExecuteNonQueryAsync();
        await using var waiting = source.CreateCommand("SELECT count(*) FROM pg_locks WHERE NOT granted");

        var hanging = store.WriteAsync(DataServer.Bucket("paid/locked"), tag, [2]);
        await Eventually.IsTrueAsync(async () => await waiting.ExecuteScalarAsync() is > 0L, "the write waits for the lock");

        Assert.NotNull(await store.WriteAsync(DataServer.Bucket("paid/free"), null, [3]));
        Assert.False(hanging.IsCompleted);
        await transaction.CommitAsync();
        Assert.NotNull(await hanging);
    }
}
