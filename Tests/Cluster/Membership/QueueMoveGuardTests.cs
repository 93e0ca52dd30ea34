using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>Queues in memory move without a shard. Their races are too rare for the fixed seeds of the simulation.</summary>
public sealed class QueueMoveGuardTests
{
    [Fact]
    public async Task Stop_WhileAnotherSiloHandsOver_StaysActiveUntilThatIsOver()
    {
        var seen = new List<SiloStatus>();
        ISiloStatusOracle? stopping = null;
        await using var cluster = await ThrottleCluster.StartAsync(new() { Services = services => new CallFilter(AnswerAsync).AddTo(services) });
        stopping = cluster.Silos[1].ServiceProvider.GetRequiredService<ISiloStatusOracle>();

        await cluster.Host.StopSiloAsync(cluster.Silos[1]);

        Assert.Equal([SiloStatus.Active, SiloStatus.Active, SiloStatus.Active], seen);

        Task AnswerAsync(IOutgoingGrainCallContext call)
        {
            if (call.MethodName != nameof(ISiloAgent.AnnounceStopAsync))
            {
                return call.Invoke();
            }

            seen.Add(stopping!.CurrentStatus);
            var isHandingOver = seen.Count < 3;
            call.Response = Response.FromResult(isHandingOver);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task CatchUp_WithMembersThatTheSiloDoesNotKnow_WaitsForThem()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        var services = cluster.Silos[0].ServiceProvider;
        var losses = services.GetRequiredService<ClusterLosses>();
        var known = services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Version;

        var catchingUp = losses.CatchUpAsync(new(known.Value + 1)).AsTask();

        Assert.False(catchingUp.IsCompleted);
        await cluster.Host.StartAdditionalSiloAsync();
        await catchingUp.WaitAsync(Patience.OfTest);
    }
}
