using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Tests.Server.Applications;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>The console and webhooks of an application, over each engine.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ConsoleEngineTests
{
    [Theory]
    [InlineData(EngineKind.Local, 200)]
    [InlineData(EngineKind.OwnSilo, 200)]
    [InlineData(EngineKind.SiloWithoutGrains, 501)]
    [InlineData(EngineKind.OrleansClient, 501)]
    public async Task Console_OverAnEngine_ShowsAndEditsInTheNameOfTheUser(EngineKind engine, int statusOfLists)
    {
        await using var deployment = new Deployment(engine);
        await deployment.StartServerAsync(isFirst: true);
        await using var app = new ConsoleApplication { AddEngine = builder => deployment.Register(builder, _ => { }) };
        await app.StartAsync();
        await app.AcquireAsync("acme", "guest");

        await app.CallAsync("PUT", "v1/rules/mail", "key: [to]\nlimit: { algorithm: queue, capacity: 5, drain: 1/s }", 201);

        Assert.Equal(1, (await app.CallAsync("GET", "v1/explain?rule=open&key=acme")).GetProperty("remaining").GetInt32());
        Assert.Equal("olga", (await app.CallAsync("GET", "v1/history")).GetProperty("versions")[0].GetProperty("author").GetString());
        Assert.Equal("olga", (await app.CallAsync("GET", "v1/audit")).GetProperty("entries")[0].GetProperty("author").GetString());
        await app.CallAsync("GET", "v1/cluster", status: statusOfLists);
        await app.CallAsync("GET", "v1/top", status: statusOfLists);
        await app.CallAsync("GET", "v1/buckets/open", status: statusOfLists);
        foreach (var path in new[] { "health/ready", "v1/rules", "v1/usage", "v1/search?key=acme", "v1/queues/mail/a", "v1/failed/mail" })
        {
            await app.CallAsync("GET", path);
        }
    }

    [Fact]
    public async Task ListAndErasure_OnAStorageThatCannotList_SayThatTheyMayMissBuckets()
    {
        await using var deployment = new Deployment(EngineKind.OwnSilo);
        await using var app = new ConsoleApplication { AddEngine = builder => deployment.Register(builder, _ => { }) };
        await app.StartAsync();
        await app.CallAsync("PUT", "v1/rules/paid", "key: [to]\nlimit: { algorithm: credits, max: 5 }", 201);

        var list = await app.CallAsync("GET", "v1/buckets/paid");
        var erasure = await app.CallAsync("POST", "v1/erase", """{"value":"acme"}""");

        Assert.Contains("AddThrottleRedisStorage", list.GetProperty("incomplete").GetString(), StringComparison.Ordinal);
        Assert.Contains("cannot be searched", erasure.GetProperty("warning").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Console_OfAClientWithoutItsCluster_SaysThatItIsNotReady()
    {
        await using var deployment = new Deployment(EngineKind.OrleansClient);
        await using var app = new ConsoleApplication { AddEngine = builder => deployment.Register(builder, _ => { }) };
        await deployment.Clock.SkipUntilAsync(app.StartAsync());

        foreach (var path in new[] { "health/ready", "v1/rules" })
        {
            Assert.Equal("unavailable", (await app.CallAsync("GET", path, status: 503)).GetProperty("code").GetString());
        }
    }

    [Fact]
    public async Task Console_OverGrpc_StopsTheStart()
    {
        await using var deployment = new Deployment(EngineKind.Remote);
        await using var app = new ConsoleApplication { AddEngine = builder => deployment.Register(builder, _ => { }) };

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync());

        Assert.Contains("finds no IRules", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Webhook_InAnOwnSilo_IsDelivered()
    {
        var delivered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var deployment = new Deployment(EngineKind.OwnSilo);
        await using var app = new ConsoleApplication
        {
            AddEngine = builder => deployment.Register(builder, _ => { }),
            AddServices = services => services.AddThrottleWebhooks(options => options.Allow = ["127.0.0.1"]),
            Map = web => web.MapPost("/hook", () => delivered.TrySetResult()),
        };
        await app.StartAsync(user: null);
        var rule = LimitBy.Queue("mail", 10, "1/s", "to") with { Deliver = new() { Url = $"{app.Address}/hook" } };
        await app.Services.GetRequiredService<IRules>().ReplaceAsync([rule]);

        await app.Services.GetRequiredService<IWorkQueues>().EnqueueAsync("mail", "a", new("1", "hello"u8.ToArray()));

        await delivered.Task.WaitAsync(Patience.OfTest);
    }
}
