using System.Net;
using Throttle.Core;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>Every integration with every engine: with the server up, down at the start, and lost while permits are held.</summary>
public sealed class IntegrationTests
{
    public static TheoryData<EngineKind> Engines => [.. Enum.GetValues<EngineKind>()];

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Application_WithItsServerUp_IsLimitedAlike(EngineKind engine)
    {
        await using var deployment = new Deployment(engine);
        await deployment.StartServerAsync(isFirst: true);
        await using var app = new TestApplication(deployment, misspells: false);

        var early = await app.StartAsync();

        Assert.Equal(deployment.HasSilo ? 2 : 1, early.Length);
        Assert.All(early, decisions => Assert.Equal([true, true, false], decisions.Select(decision => decision.IsAllowed)));
        Assert.Equal("Healthy", await app.GetHealthAsync());
        foreach (var isAllowed in new[] { true, true, false })
        {
            await ExpectAsync(app, "guest", isAllowed);
        }

        await HoldAllAsync(app, async () => Assert.All(await CountFreeAsync(app), free => Assert.Equal(0, free)));
        await Eventually.IsTrueAsync(async () => (await CountFreeAsync(app)).All(free => free == 1), "every lease has ended");
    }

    [Theory]
    [InlineData(EngineKind.Remote)]
    [InlineData(EngineKind.OrleansClient)]
    [InlineData(EngineKind.SiloWithoutGrains)]
    [Trait("Category", "Exhaustive")]
    public async Task Application_WhoseServerComesLateAndIsLost_AnswersByOnError(EngineKind engine)
    {
        await using var deployment = new Deployment(engine);
        await using var app = new TestApplication(deployment, misspells: false);

        var early = await deployment.Clock.SkipUntilAsync(app.StartAsync());
        Assert.All(early.SelectMany(decisions => decisions), decision => Assert.True(decision is { IsAllowed: true, Error: not null }, $"{decision}"));
        await ExpectOutageAsync(app, deployment.Clock);

        await deployment.StartServerAsync(isFirst: false);
        await RecoverAsync(app);

        await HoldAllAsync(app, deployment.StopServerAsync, deployment.Clock);
        await ExpectOutageAsync(app, deployment.Clock);
        await ExpectAsync(app, "card", isAllowed: false);

        await deployment.StartServerAsync(isFirst: false);
        await RecoverAsync(app);
    }

    [Theory]
    [InlineData(EngineKind.Remote)]
    [InlineData(EngineKind.OrleansClient)]
    [InlineData(EngineKind.SiloWithoutGrains)]
    [Trait("Category", "Exhaustive")]
    public async Task Application_WithAMisspelledRule_TurnsUnhealthyOnceItsServerComes(EngineKind engine)
    {
        await using var deployment = new Deployment(engine);
        await using var app = new TestApplication(deployment, misspells: true);
        await deployment.Clock.SkipUntilAsync(app.StartAsync());

        await deployment.StartServerAsync(isFirst: false);

        await Eventually.IsTrueAsync(() => app.Log.Contains("There is no rule 'opne'"), "the misspelled rule is logged");
        var refusal = await Assert.ThrowsAsync<HttpRequestException>(app.GetHealthAsync);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
    }

    [Fact]
    public async Task OrleansClient_ThatNeverConnects_Stops()
    {
        await using var deployment = new Deployment(EngineKind.OrleansClient);
        await using var app = new TestApplication(deployment, misspells: false);

        await deployment.Clock.SkipUntilAsync(app.StartAsync());

        await Eventually.IsTrueAsync(() => app.Log.Contains("The cluster cannot be reached"), "the outage is logged");
    }

    private static async Task ExpectAsync(TestApplication app, string attribute, bool isAllowed) => Assert.Equal(
        app.Integrations.Select(name => (name, isAllowed)),
        await Task.WhenAll(app.Integrations.Select(async name => (name, await app.TryAsync(name, attribute, name)))));

    private static async Task ExpectOutageAsync(TestApplication app, SkippingClock clock)
    {
        var noticing = Eventually.IsTrueAsync(
            async () =>
            {
                var asking = app.Throttle.AcquireAsync([("guest", "probe")]);
                return (asking.IsCompleted, await asking) is (true, { Error: not null });
            },
            "on-error answers without any wait");
        await clock.SkipUntilAsync(noticing);
        Assert.Equal("Degraded", await app.GetHealthAsync());
        await ExpectAsync(app, "guest", isAllowed: true);
    }

    private static Task RecoverAsync(TestApplication app) => Eventually.IsTrueAsync(
        async () => await app.Throttle.PeekAsync(new([("card", "probe")])) is { Error: null, Rule.Id: "closed" } && await app.GetHealthAsync() is "Healthy",
        "the server decides again");

    /// <summary>Acts while every integration is in the middle of work under a concurrency rule. All of them must then finish it.</summary>
    private static async Task HoldAllAsync(TestApplication app, Func<Task> act, SkippingClock? outage = null)
    {
        var pause = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        app.Work.Pause = pause.Task;
        var working = Task.WhenAll(app.Integrations.Select(name => app.TryAsync(name, "job", $"held-{name}")));
        try
        {
            await Eventually.IsTrueAsync(() => app.Integrations.All(name => app.Work.HasStarted($"held-{name}")), "all work has started");
            await act();
        }
        finally
        {
            pause.SetResult();
        }

        if (outage is not null)
        {
            await outage.SkipUntilAsync(working);
        }

        Assert.All(await working, Assert.True);
    }

    private static Task<long[]> CountFreeAsync(TestApplication app) =>
        Task.WhenAll(app.Integrations.Select(async name => (await app.Throttle.PeekAsync(new([("job", $"held-{name}")], Cost: 0))).Remaining));
}
