using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>A balance whose owner charges a request, but whose answer is lost or late.</summary>
[Trait("Category", "Exhaustive")]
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
        var clock = new SkippingClock();
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Paid], ClientTimeouts = clock });
        await Eventually.IsTrueAsync(async () => await LeftAsync(cluster) == 1_000, "the bucket answers");
        cluster.Storage.Hold(StorageOperation.Write);
        var hold = cluster.Throttle.HoldAsync(new([("user", "1")], 500)).AsTask();
        var asking = AskInEveryWayAsync(cluster.Throttle);

        await clock.SkipUntilAsync(Task.WhenAll(hold, asking));

        Assert.All([.. await asking, (await hold).Decision], decision => Assert.True(decision.Error?.IsOutcomeUnknown));
        cluster.Storage.Release();

        await Eventually.IsTrueAsync(async () => await LeftAsync(cluster) == 1_000, "the balance is whole again");
    }

    [Fact]
    public async Task Request_WhoseFirstMessageArrivesAfterItsRefusal_CostsNothing()
    {
        var late = new DelaysFirstMessage(op => op is AcquireOnceOp);
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Paid],
            Services = services => services.AddSingleton<IIncomingGrainCallFilter>(late),
        });
        await cluster.Throttle.AcquireAsync(new ThrottleRequest([("user", "1")], 1_000));

        var refused = await cluster.Throttle.AcquireAsync(new ThrottleRequest([("user", "1")], 10) { Id = new("job") });
        Assert.Equal((false, null), (refused.IsAllowed, refused.Error));
        await cluster.Throttle.RunAsync("paid", "1", new CreditOp(50, "order"));
        await late.DeliverAsync();

        await Eventually.IsTrueAsync(async () => await LeftAsync(cluster) == 50, "the balance has the whole purchase");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Transfer_WhoseFirstMessageArrivesAfterItsRefusal_ChangesNothingAndLeavesItsIdFree(bool isDebit)
    {
        var late = new DelaysFirstMessage(op => op is CreditOp { Id: "late" } or DebitOp { Id: "late" });
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Paid with { Limit = new CreditsSpec(2_000, 1_000) }],
            Services = services => services.AddSingleton<IIncomingGrainCallFilter>(late),
        });
        var sign = isDebit ? -1 : 1;

        Assert.Equal(CreditOutcome.TooMuch, await TransferAsync(sign * 1_001, "late"));
        await TransferAsync(-sign, "room");
        await late.DeliverAsync();

        Assert.Equal(1_000 - sign, await LeftAsync(cluster));
        Assert.Equal(CreditOutcome.Added, await TransferAsync(sign * 1_001, "late"));
        Assert.Equal(1_000 + (sign * 1_000), await LeftAsync(cluster));

        async Task<CreditOutcome> TransferAsync(long amount, string id) =>
            (await cluster.Throttle.RunAsync<CreditResult>("paid", "1", amount < 0 ? new DebitOp(-amount, id) : new CreditOp(amount, id)))!.Value.Value.Outcome;
    }

    private static async Task<Decision[]> AskInEveryWayAsync(IThrottle throttle)
    {
        ThrottleRequest request = new([("user", "1")], 10);
        var (one, waiting) = (throttle.AcquireAsync(request).AsTask(), throttle.AcquireAsync(request with { MaxWait = TimeSpan.FromHours(1) }).AsTask());
        return [.. await throttle.ReserveEachAsync([request, request, request, request]), await one, await waiting];
    }

    private static async Task<long> LeftAsync(ThrottleCluster cluster) => (await cluster.Throttle.InspectAsync("paid", "1"))!.Value.Limiter.Remaining;

    /// <summary>Fails the first message with a certain operation for its sender, and delivers it later.</summary>
    private sealed class DelaysFirstMessage(Func<object, bool> isMeant) : IIncomingGrainCallFilter
    {
        private Func<Task>? _deliver;

        public Task DeliverAsync() => _deliver!();

        public Task Invoke(IIncomingGrainCallContext context)
        {
            if (_deliver is not null || context.MethodName != nameof(IBucketGrain.RunAsync) || context.Request.GetArgument(0) is not OpWire wire
                || !isMeant(wire.ToOp().Op))
            {
                return context.Invoke();
            }

            var (bucket, version) = (context.TargetContext.GrainReference.AsReference<IBucketGrain>(), (long)context.Request.GetArgument(1)!);
            _deliver = () => bucket.RunAsync(wire, version, null, CancellationToken.None).AsTask();
            throw new SiloUnavailableException("The connection is lost.");
        }
    }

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
