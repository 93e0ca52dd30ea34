using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Server.Remote;

/// <summary>An operation has the same result over gRPC as in the server.</summary>
public sealed class RemoteOperationTests
{
    [Fact]
    public async Task Operations_OnTwinBuckets_AnswerAlike()
    {
        await using var engine = await RemoteHarness.StartAsync(
            LimitBy.TokenBucket("rate", 5, "1/s", "a") with { Cost = new(2) }, LimitBy.Concurrency("jobs", 9, "1m", "b"), LimitBy.Spacing("calls", "1s", 5, "c"));

        Assert.Equal(TimeSpan.TicksPerSecond, (await CompareAsync(engine, "rate", _ => new PeekOp(4, long.MaxValue))).DelayTicks);
        Assert.False((await CompareAsync(engine, "rate", _ => new PeekOp(4))).IsAllowed);
        Assert.True((await CompareAsync(engine, "rate", _ => new PeekOp(Limits.MaxPermits))).NeverFits);
        Assert.Equal(5, (await CompareAsync(engine, "rate", grant => new ReturnOp(grant))).Present.Remaining);
        Assert.Single((await CompareAsync(engine, "jobs", _ => new HoldersOp()))!.Leases);
        Assert.NotNull(await CompareAsync(engine, "jobs", grant => new RenewOp(grant.LeaseId)));
        Assert.Null(await CompareAsync(engine, "rate", grant => new RenewOp(grant.LeaseId)));
        Assert.True((await CompareAsync(engine, "jobs", grant => new ReturnOp(grant))).IsReturned);
        Assert.Equal(StartOutcome.Started, (await CompareAsync(engine, "calls", grant => new StartOp(grant, 0))).Outcome);
        Assert.Equal(StartAnswer.Unspaced, await CompareAsync(engine, "rate", grant => new StartOp(grant, 0)));
        Assert.False(await CompareAsync(engine, "calls", grant => new ReportStartedOp(grant, 0)));
        foreach (var wrong in new PeekOp[] { new(-1), new(Limits.MaxPermits + 1), new(1, -1) })
        {
            await Assert.ThrowsAsync<ArgumentException>(async () => await engine.Throttle.RunAsync("rate", "1", wrong));
        }
    }

    /// <summary>Takes permits from two new buckets, and runs an operation on one over gRPC and on the other in the server.</summary>
    private static async Task<TResult?> CompareAsync<TResult>(RemoteHarness engine, string rule, Func<Grant, IBucketOp<TResult>> create)
    {
        var results = new List<Answer<TResult>?>();
        foreach (var throttle in new[] { engine.Local, engine.Throttle })
        {
            var decision = await throttle.AcquireAsync(new ThrottleRequest { Rule = rule, Key = $"{Guid.NewGuid()}" });
            var op = create(decision.Rules[0].Limiter.Grant);
            results.Add(await throttle.RunAsync(rule, decision.Key, op));
            Assert.Null(await throttle.RunAsync("unknown", decision.Key, op));
        }

        Assert.Equal(results[0], results[1]);
        return results[1]!.Value.Value;
    }
}
