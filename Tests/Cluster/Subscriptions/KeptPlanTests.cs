using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Subscriptions;

[Trait("Category", "Exhaustive")]
public sealed class KeptPlanTests
{
    private const string Path = "/v1/overrides/api/quentin";
    private const string Pro = $"PUT {Path} {{'plan':'pro','reason':'paid'}}";
    private const string Trial = $"PUT {Path} {{'plan':'small','until':'2026-01-01T14:00:00Z'}}";
    private const string Block = $"PUT {Path} {{'limit':{{'algorithm':'block'}},'until':'2026-01-01T13:00:00Z'}}";
    private const string AnHour = "POST /v1/clock {'advance':'1h'}";
    private const string ShownPro = """{"rule":"api","key":"quentin","author":"local","reason":"paid","plan":"pro"}""";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Plans_BeneathABlock_ReturnInTurnAfterARestart(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(Pro, Trial, Block);
        var answer = await server.SendAsync(Block);

        await server.StartAsync();

        const string then = ", then plan small until 2026-01-01 14:00:00Z, then plan pro";
        Assert.Equal($"{answer}", await server.ReadAsync(Path));
        Assert.EndsWith(then, await LastAuditAsync(server), StringComparison.Ordinal);
        Assert.Contains(then, await server.ReadAsync("/v1/explain?rule=api&key=quentin"), StringComparison.Ordinal);
        await server.AskAsync("quentin", "pro", status: 429);
        await server.SendAsync(AnHour);
        Assert.Equal("1000", await LimitAsync(server));
        await server.SendAsync(AnHour);
        Assert.Equal("10000", await LimitAsync(server));
        foreach (var path in new[] { Path, "/v1/overrides", "/v1/search?key=quentin" })
        {
            Assert.Contains(ShownPro, await server.ReadAsync(path), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Remove_TakesOnlyTheOverrideInForce(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(Pro, Trial, Block, AnHour, $"DELETE {Path}");
        await server.StartAsync();
        Assert.Equal(ShownPro, await server.ReadAsync(Path));
        Assert.Equal("plan pro", await LastAuditAsync(server));

        await server.SendAsync($"DELETE {Path}");

        Assert.Equal("10", await LimitAsync(server));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Plan_BeneathABlockWithoutAnEnd_ReturnsWhenThatIsRemoved(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(Pro, Trial, $"PUT {Path} {{'limit':{{'algorithm':'block'}}}}");
        await server.StartAsync();
        await server.SendAllAsync(AnHour, AnHour);
        Assert.DoesNotContain("small", await server.ReadAsync(Path), StringComparison.Ordinal);

        await server.SendAsync($"DELETE {Path}");

        Assert.Equal("10000", await LimitAsync(server));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Plans_SetDuringABlock_WaitForItsEnd(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);

        await server.SendAllAsync(Block, Pro, Trial);

        await server.AskAsync("quentin", "pro", status: 429);
        await server.SendAsync(AnHour);
        Assert.Equal("1000", await LimitAsync(server));
        await server.SendAsync(AnHour);
        Assert.Equal("10000", await LimitAsync(server));
    }

    [Theory]
    [InlineData(Pro, $"PUT {Path} {{'plan':'small'}}")]
    [InlineData(Pro, $"PUT {Path} {{'plan':'pro','until':'2026-01-01T13:00:00Z'}}")]
    [InlineData(Trial, $"PUT {Path} {{'plan':'pro','until':'2026-01-01T14:00:00Z'}}")]
    [InlineData($"PUT {Path} {{'limit':{{'algorithm':'unlimited'}}}}", Block)]
    [InlineData(Trial, $"PUT {Path} {{'plan':'small','until':'2026-01-01T14:00:00Z','then':[{{'plan':'pro','author':'eve'}}]}}")]
    public async Task Set_WithoutAnotherPlanThatOutlastsIt_KeepsNothing(string first, string second)
    {
        await using var server = await PlanServer.StartAsync(isStored: false);

        await server.SendAllAsync(first, second, $"DELETE {Path}");

        await server.SendAsync($"GET {Path}", 404);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Sweep_OfEndedOverrides_LeavesThePlan(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(Pro, Block, AnHour);
        var neighbour = Enumerable.Range(0, 10_000).First(key => PageOf($"{key}") == PageOf("quentin"));

        // A write sweeps its page, and an erasure rewrites the file.
        await server.SendAllAsync($"PUT /v1/overrides/api/{neighbour} {{'plan':'pro'}}", $"POST /v1/erase {{'value':'{neighbour}'}}");
        await server.StartAsync();

        Assert.Equal(ShownPro, await server.ReadAsync(Path));

        static uint PageOf(string key) => StableHash.ComputeHash($"api/{key}") % Throttle.Grains.Rules.StoredOverrides.PageCount;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Erase_RemovesThePlansToo(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(Pro, Trial, Block, "POST /v1/erase {'value':'quentin'}");

        await server.StartAsync();

        await server.SendAsync($"GET {Path}", 404);
    }

    private static async Task<string> LimitAsync(DataServer server) => (await server.AskAsync("quentin", "any")).Fields("limit");

    private static async Task<string> LastAuditAsync(DataServer server) =>
        (await server.SendAsync("GET /v1/audit")).GetProperty("entries")[0].Fields("after");
}
