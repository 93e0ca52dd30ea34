using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The visible methods of the grains, in a file that does not import <c>Throttle.Client</c>.</summary>
public sealed class GrainMethodTests(KitCluster cluster) : IClassFixture<KitCluster>
{
    private static readonly CancellationToken Token = CancellationToken.None;

    private IRuleGrain Rules => cluster.Client.GetRuleGrain();

    [Fact]
    public async Task Bucket_WithAPlanAndAToken_HeedsBoth()
    {
        var plans = new Plans("plan", [new("banned", new BlockSpec())]);
        await Rules.SetAsync(LimitBy.TokenBucket("api", 5, "1/h", "user") with { Plans = plans }, Token);
        var bucket = cluster.Client.GetGrain<ITokenBucketGrain>("api/ada");
        await using var lease = await bucket.LeaseAsync(plan: "banned");
        BucketReply[] banned =
        [
            lease.Reply,
            await bucket.AcquireAsync(1, "banned", Token),
            await bucket.AcquireAsync(1, TimeSpan.Zero, plan: "banned"),
            await bucket.WaitForPermitsAsync(1, TimeSpan.Zero, plan: "banned"),
            .. await bucket.AcquireEachAsync([1], "banned", Token),
        ];

        Assert.DoesNotContain(banned, reply => reply.IsAllowed);
        Assert.Equal(3, (await bucket.AcquireAsync(2, Token)).Remaining);
        Assert.True((await bucket.RunAsync(new ResetOp(), Token)).Value);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => bucket.AcquireAsync(1, new CancellationToken(true)).AsTask());
    }

    [Fact]
    public async Task Queue_WithOnlyAToken_Answers()
    {
        await Rules.SetAsync(LimitBy.Queue("mail", 5, "1/h", "user"), Token);
        var queue = cluster.Client.GetGrain<ILeakyBucketGrain>("mail/ada");
        await queue.AcquireAsync(1, Token);
        await queue.EnqueueAsync("a", "text", Token);
        await queue.EnqueueAsync("b", new byte[1], Token);

        Assert.Equal(WorkOutcome.Done, (await queue.CancelAsync("a", Token)).Outcome);
        Assert.Equal("b", (await queue.InspectQueueAsync(Token)).HeadId);
        Assert.Empty((await queue.ListFailedAsync(Token)).DeadLetters);
        Assert.Equal(WorkOutcome.Unknown, (await queue.PutBackAsync("c", Token)).Outcome);
        Assert.Equal(WorkOutcome.Unknown, (await queue.RemoveFailedAsync("c", Token)).Outcome);
    }

    [Fact]
    public async Task Rules_WithoutTheClientsNamespace_AreReadAndEdited()
    {
        var rule = LimitBy.TokenBucket("brief", 5, "1/h", "user");
        await Rules.SetAsync(rule);

        Assert.Equal(rule, await Rules.GetAsync("brief"));
        Assert.Contains(rule, await Rules.ListAsync());
        Assert.True(await Rules.RemoveAsync("brief"));
    }

    [Fact]
    public void DeadLetters_OfAReply_AreItsFailedItems()
    {
        var reply = new QueueReply { FailedItems = [WorkItemWire.From(new WorkItem { Id = "a", LastError = "full" })] };

        Assert.Equal("full", Assert.Single(reply.DeadLetters).LastError);
    }
}
