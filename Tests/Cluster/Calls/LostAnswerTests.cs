using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>A balance whose owner charges a request, but whose answer is lost or late.</summary>
public sealed class LostAnswerTests
{
    private static readonly Rule Paid = LimitBy.Credits("paid", 1_000, 1_000, "user") with { OnError = OnError.Deny };

    [Fact]
    public async Task Request_WhoseOwnerIsLostAfterItsWrite_IsNotChargedAgain()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Paid],
            Services = services => services.AddSingleton<IIncomingGrainCallFilter, LosesAnswers>(),
        });

        Assert.All(await AskInEveryWayAsync(cluster.Throttle), decision => Assert.True(decision.Error?.IsOutcomeUnknown));

        Assert.Equal(1_000 - 60, await LeftAsync(cluster));
    }

    [Fact]
    public async Task Request_ThatIsStoredAfterItsCallerGaveUp_CostsNothing()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Paid], Timeout = TimeSpan.FromSeconds(3) });
        await Eventually.IsTrueAsync(async () => await LeftAsync(cluster) == 1_000, "the bucket answers");
        cluster.Storage.Hold(StorageOperation.Write);
        var hold = cluster.Throttle.HoldAsync(new([("user", "1")], 500));

        Assert.All([.. await AskInEveryWayAsync(cluster.Throttle), (await hold).Decision], decision => Assert.True(decision.Error?.IsOutcomeUnknown));
        cluster.Storage.Release();

        await Eventually.IsTrueAsync(async () => await LeftAsync(cluster) == 1_000, "the balance is whole again");
    }

    private static async Task<Decision[]> AskInEveryWayAsync(IThrottle throttle)
    {
        ThrottleRequest request = new([("user", "1")], 10);
        var (one, waiting) = (throttle.AcquireAsync(request).AsTask(), throttle.AcquireAsync(request with { MaxWait = TimeSpan.FromHours(1) }).AsTask());
        return [.. await throttle.ReserveEachAsync([request, request, request, request]), await one, await waiting];
    }

    private static async Task<long> LeftAsync(ThrottleCluster cluster) => (await cluster.Throttle.InspectAsync("paid", "1"))!.Value.Limiter.Remaining;

    private sealed class LosesAnswers : IIncomingGrainCallFilter
    {
        public async Task Invoke(IIncomingGrainCallContext context)
        {
            await context.Invoke();
            if (context.Grain is IBucketGrain && context.MethodName != nameof(IBucketGrain.RunAsync))
            {
                throw new SiloUnavailableException("The silo has died.");
            }
        }
    }
}
