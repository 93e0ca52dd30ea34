using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Ownership;

/// <summary>Callers in the line for a lease that stop calling. Their last call stays open, because a grain cannot see a crash.</summary>
public sealed class CrashedWaiterTests
{
    private static readonly Rule Places = LimitBy.Concurrency("places", 2, "5m", "user") with { Durability = Durability.Memory };

    private readonly List<Guid> _tickets = [];

    [Theory]
    [InlineData(Durability.Memory, 1, 0)]
    [InlineData(Durability.Memory, 20, 0)]
    [InlineData(Durability.Memory, 20, 11)]
    [InlineData(Durability.Persisted, 20, 0)]
    public Task Line_WithCrashedCallers_ServesTheOthersWithinSeconds(Durability durability, int crashed, int secondsBefore) =>
        OwnerBench.RunAsync(Places with { Durability = durability }, async bench =>
        {
            var held = await bench.AcquireAsync(2);
            for (var i = 0; i < crashed; i++)
            {
                _ = await JoinAsync(bench, Guid.NewGuid());
            }

            Task<WaitReply>[] living = [WaitAsync(bench), WaitAsync(bench), WaitAsync(bench)];
            await PassAsync(bench, secondsBefore);

            await bench.RunAsync(new ReturnOp(held.Grant));
            await PassAsync(bench, seconds: 6);

            Assert.Equal([true, true, false], living.Select(caller => caller.IsCompleted));
            Assert.All(await Task.WhenAll(living[..2]), granted => Assert.True(granted.Reply.IsAllowed));
        });

    [Fact]
    public Task Lease_OfASlowCaller_WaitsForIt() => OwnerBench.RunAsync(Places, async bench =>
    {
        var held = await bench.AcquireAsync(2);
        var ticket = Guid.NewGuid();
        _ = await JoinAsync(bench, ticket, permits: 2);
        var next = WaitAsync(bench);
        await bench.RunAsync(new ReturnOp(held.Grant));

        await PassAsync(bench, seconds: 3);
        var slow = await await JoinAsync(bench, ticket, permits: 2);
        await PassAsync(bench, seconds: 20);

        Assert.Equal((WaitStatus.Answered, 2, false), (slow.Status, slow.Reply.Permits, next.IsCompleted));
    });

    [Fact]
    public Task Leases_NotFetchedWhenTheBucketMoves_AreFree() => OwnerBench.RunAsync(Places, async bench =>
    {
        var held = await bench.AcquireAsync(2);
        for (var i = 0; i < 5; i++)
        {
            _ = await JoinAsync(bench, Guid.NewGuid());
        }

        await PassAsync(bench, seconds: 10);
        await bench.RunAsync(new ReturnOp(held.Grant));
        await PassAsync(bench, seconds: 0);

        bench.Owner.End();

        Assert.Equal(2, bench.Owner.Durable.Bucket!.Peek(0, bench.Owner.Now).Remaining);
    });

    /// <returns>The open call.</returns>
    private async Task<Task<WaitReply>> JoinAsync(OwnerBench bench, Guid ticket, long permits = 1)
    {
        _tickets.Add(ticket);
        var (open, _) = await bench.Owner.ExecuteAsync(
            new(1, IsRequest: true),
            transaction => WaitQueue.WaitAsync(bench.Owner, transaction, ticket, permits, TimeSpan.TicksPerHour, direct: null, default),
            default);
        return open!;
    }

    private async Task<WaitReply> WaitAsync(OwnerBench bench)
    {
        var ticket = Guid.NewGuid();
        var reply = await await JoinAsync(bench, ticket);
        for (var calls = 1; calls < 20 && reply.Status == WaitStatus.InLine; calls++)
        {
            reply = await await JoinAsync(bench, ticket);
        }

        return reply;
    }

    /// <summary>Lets the time of calls pass. The test shares its scheduler with the bucket, which runs while the test yields.</summary>
    private async Task PassAsync(OwnerBench bench, int seconds)
    {
        for (var second = 0; second <= seconds; second++)
        {
            bench.RealTime.Advance(TimeSpan.FromSeconds(Math.Min(second, 1)));
            for (var turn = 0; turn < 100; turn++)
            {
                await Task.Yield();
                await Eventually.IsTrueAsync(() => !IsStoringALease(bench), "the leases are stored");
            }
        }
    }

    private bool IsStoringALease(OwnerBench bench) =>
        _tickets.Exists(ticket => bench.Owner.WaitQueue?.Find(ticket) is { Waiter.Task.IsCompleted: true, Answer.IsCompleted: false });
}
