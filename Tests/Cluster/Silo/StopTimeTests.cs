using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Time;
using Throttle.Server.Hosting;

namespace Throttle.Tests.Cluster.Silo;

public sealed class StopTimeTests
{
    [Theory]
    [InlineData(null, 30.5)]
    [InlineData("30s", 30)]
    public async Task Stop_WithManyBuckets_GetsMoreTimeUnlessItsTimeIsSet(string? timeout, double seconds)
    {
        using var folder = new TempFolder();
        var rules = folder.Write("rules.yaml", "{ version: 1, rules: [{ id: a, key: [user], limit: { algorithm: gcra, rate: 1/s, burst: 5 } }] }");
        (string, string)[] chosen = timeout is null ? [] : [("DrainTimeout", timeout)];
        await using var server = await SiloServer.StartAsync([("Cluster:Data", folder.PathOf("data")), ("Rules", rules), .. chosen], DateTimeOffset.UnixEpoch.AddYears(56));
        await server.Throttle.ReserveEachAsync([.. Enumerable.Range(0, 1000).Select(i => new ThrottleRequest([("user", $"{i}")]))]);
        var stopped = server.WaitForShutdownAsync();

        server.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await stopped;

        Assert.Equal(seconds, server.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout.TotalSeconds);
    }

    [Fact]
    public async Task Stop_BetweenTwoStagesOfTheStart_IsNoUnexpectedError()
    {
        using var folder = new TempFolder();

        var starting = SiloServer.StartAsync(
            [("Cluster:Data", folder.PathOf("data"))],
            addServices: services => services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SignalAtStart>());

        var failure = await Assert.ThrowsAsync<ServerStartException>(() => starting);
        Assert.Equal("The server was stopped before it had started.", failure.Message);
    }

    [Theory]
    [InlineData(16, true)]
    [InlineData(17, false)]
    public async Task Stop_ThatIgnoresItsTimeOut_IsGivenUpFiveSecondsLater(int seconds, bool isInTime)
    {
        var (time, stop) = (new VirtualTimeProvider(DateTimeOffset.UnixEpoch), new TaskCompletionSource());
        var options = new ServerOptions { DrainDelay = TimeSpan.FromSeconds(2), DrainTimeout = TimeSpan.FromSeconds(10) };
        var waiting = new StopTime(options, Options.Create(new HostOptions())).EndsInTimeAsync(stop.Task, time);

        time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(isInTime ? 1 : 0, time.TimerCount);
        _ = isInTime && stop.TrySetResult();

        Assert.Equal(isInTime, await waiting);
    }

    private sealed class SignalAtStart(IHostApplicationLifetime lifetime) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe("signal", ServiceLifecycleStage.First + 1, _ =>
        {
            lifetime.StopApplication();
            return Task.CompletedTask;
        });
    }
}
