using Throttle.Core;
using Throttle.Silo.Stores;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Stores;

[Trait("Category", "Exhaustive")]
public sealed class PoolerTests
{
    [PgBouncerFact]
    public async Task Server_BehindPgBouncer_StoresEveryKeyAndLeavesAnApplicationsTablesAlone()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await using var pooler = await PgBouncer.StartAsync(postgres);
        await StoreTests.RunSqlAsync(postgres, "CREATE TABLE public.orleansquery (querykey text, querytext text)");
        var url = $"postgres://postgres@127.0.0.1:{pooler.Port}/postgres?{Patience.OfPostgresUrl}";
        await StoreTests.RunContractAsync(PostgresAddress.Parse(url));
        await using var server = new DataServer { SharedStore = ("Cluster:Postgres", url) };
        await server.StartAsync();

        foreach (var batch in Enumerable.Range(0, 2_000).Chunk(500))
        {
            var decisions = await Task.WhenAll(batch.Select(async key => await server.Server.Throttle.AcquireAsync([("daily", $"{key}")])));
            Assert.All(decisions, decision => Assert.Equal((true, null), (decision.IsAllowed, decision.Error)));
        }

        await using var store = await StoreTests.ConnectAsync(PostgresAddress.Parse(postgres.ConnectionString));
        Assert.Equal((2_000, 1), ((await server.StoredAsync()).Length, (await store.Members.ReadAsync("throttle"))!.Members.Count));
    }

    private sealed class PgBouncerFactAttribute : FactAttribute
    {
        public PgBouncerFactAttribute() => Skip = Signals.Missing ?? PgBouncer.Missing;
    }
}
