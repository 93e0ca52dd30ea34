using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Grains;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>A start that does not complete loses no count, and refuses no new client afterwards.</summary>
public sealed class FailedStartTests : ShopHosts
{
    [RedisServerTheory]
    [Trait("Category", "Exhaustive")]
    [InlineData(ServiceLifecycleStage.RuntimeServices, false)]
    [InlineData(ServiceLifecycleStage.AfterRuntimeGrainServices - 2, false)]
    [InlineData(ServiceLifecycleStage.AfterRuntimeGrainServices, false)]
    [InlineData(ServiceLifecycleStage.AfterRuntimeGrainServices + 1, false)]
    [InlineData(ServiceLifecycleStage.AfterRuntimeGrainServices + 1, true)]
    [InlineData(ServiceLifecycleStage.ValidateInitialConnectivity, true)]
    [InlineData(ServiceLifecycleStage.GrainDeactivation, false)]
    [InlineData(ServiceLifecycleStage.BecomeActive, false)]
    [InlineData(ServiceLifecycleStage.Active, false)]
    [InlineData(ServiceLifecycleStage.Active + 1, true)]
    public async Task Start_CancelledAtAStage_LosesNothing(int stage, bool usesOrleansProvider)
    {
        UsesOrleansProvider = usesOrleansProvider;
        await UseAndStopAsync();

        var cancelled = Build(silo => silo.AddStartupTask(SignalAsync, stage));
        await Assert.ThrowsAnyAsync<Exception>(() => cancelled.RunAsync()).WaitAsync(Patience.OfCall);

        await using var next = await StartAsync();
        await AssertNothingLostAsync(next);
    }

    [RedisServerTheory]
    [Trait("Category", "Exhaustive")]
    [InlineData(ServiceLifecycleStage.RuntimeGrainServices)]
    [InlineData(ServiceLifecycleStage.AfterRuntimeGrainServices - 2)]
    public async Task Start_ThatFailsBeforeItsRow_LeavesNoneForAPeerToSee(int stage)
    {
        await using var peer = await StartAsync();

        var failing = Build(silo => silo.AddStartupTask((_, _) => Task.FromException(new IOException()), stage));
        await Assert.ThrowsAnyAsync<Exception>(() => failing.RunAsync());

        var rows = await peer.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);
        Assert.Equal(SiloStatus.Active, Assert.Single(rows.Members).Item1.Status);
    }

    [RedisFact]
    public async Task Start_OfALoneSiloCancelledAfterItsRestore_LosesNothing()
    {
        await UseAndStopAsync();

        var cancelled = Build(silo => silo
            .AddThrottleGrains(options => options.IsAlone = true)
            .AddStartupTask(SignalAsync, ServiceLifecycleStage.GrainDeactivation));
        await Assert.ThrowsAnyAsync<Exception>(() => cancelled.RunAsync());

        await using var next = await StartAsync();
        await AssertNothingLostAsync(next);
    }

    [RedisServerTheory]
    [Trait("Category", "Exhaustive")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_WithATakenHttpPort_LosesNothing(bool hasPeer)
    {
        await UseAndStopAsync();
        await using var peer = hasPeer ? await StartAsync() : null;
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        await Assert.ThrowsAsync<IOException>(() => Build(_ => { }).RunAsync($"http://{taken.LocalEndpoint}"));

        await using var next = await StartAsync();
        await AssertNothingLostAsync(next);
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task Start_WhoseServiceIgnoresTheSignal_StopsTheSiloAllTheSame()
    {
        await UseAndStopAsync();

        var cancelled = Build(silo => silo
            .Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(1))
            .Services.AddHostedService<Migration>());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.RunAsync());

        await using var next = await StartAsync();
        await AssertNothingLostAsync(next);
    }

    [RedisFact]
    public async Task Dispose_WithoutAStop_LosesNothing()
    {
        await using (var first = await StartAsync())
        {
            await UseAsync(first);
        }

        await using var next = await StartAsync();
        await AssertNothingLostAsync(next);
    }

    /// <summary>Does what the host does at SIGTERM.</summary>
    private static Task SignalAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        return Task.CompletedTask;
    }

    private async Task UseAndStopAsync()
    {
        await using var first = await StartAsync();
        await UseAsync(first);
        await first.StopAsync();
    }

    /// <summary>Gets a signal during its start, and goes on for as long as the silo runs.</summary>
    private sealed class Migration(IHostApplicationLifetime lifetime, Orleans.Runtime.Silo silo) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            lifetime.StopApplication();
            await silo.SiloTerminated.WaitAsync(Patience.OfTest, CancellationToken.None);
            cancellationToken.ThrowIfCancellationRequested();
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
