using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Waiting;

/// <summary>Callers that cancel before the call with which they join the line has reached the bucket.</summary>
public sealed class CancelledWaitTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly Attributes User = [("user", "1")];

    private ThrottleCluster Cluster => shared.Cluster;

    public static TheoryData<string, bool> Ways => new() { { "bucket", false }, { "bucket", true }, { "lease", false }, { "lease", true } };

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Wait_CancelledWhileAPermitIsFree_GetsThePermitThatItTook(string kind, bool isGrainCall)
    {
        await Cluster.UseAsync(OnePermit(kind));

        Assert.True(await CancelOnTheWayAsync(isGrainCall));
        Assert.False((await Cluster.Throttle.AcquireAsync(User)).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Wait_CancelledWhileNoPermitIsFree_LeavesTheNextOneToOthers(string kind, bool isGrainCall)
    {
        await Cluster.UseAsync(OnePermit(kind));
        await Cluster.Throttle.AcquireAsync(User);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CancelOnTheWayAsync(isGrainCall));

        Cluster.Time.Advance(TimeSpan.FromSeconds(10));
        Assert.True((await Cluster.Throttle.AcquireAsync(User)).IsAllowed);
        Assert.False((await Cluster.Throttle.AcquireAsync(User)).IsAllowed);
    }

    private static Rule OnePermit(string kind) =>
        kind is "lease" ? LimitBy.Concurrency("one", 1, "10s", "user") : LimitBy.TokenBucket("one", 1, "1/10s", "user");

    /// <summary>Lets the join arrive only after the bucket has answered a call to leave. The caller has then ended, or has asked again.</summary>
    private async Task<bool> CancelOnTheWayAsync(bool isGrainCall)
    {
        var goOn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (joins, leaves) = (Sent(nameof(IBucketGrain.WaitAsync)), Sent(nameof(IBucketGrain.LeaveAsync)));
        using var cancel = new CancellationTokenSource();
        Cluster.Calls.DelayJoinsUntil(goOn.Task);
        try
        {
            var waiting = WaitAsync(isGrainCall, cancel.Token);
            await Eventually.IsTrueAsync(() => Sent(nameof(IBucketGrain.WaitAsync)) > joins, "the join is on its way");
            await cancel.CancelAsync();
            await Eventually.IsTrueAsync(() => waiting.IsCompleted || Sent(nameof(IBucketGrain.LeaveAsync)) > leaves + 1, "the caller has tried to leave");
            goOn.SetResult();
            return await waiting.WaitAsync(Minute);
        }
        finally
        {
            goOn.TrySetResult();
        }

        int Sent(string method) => Cluster.Calls.SentOf(method);
    }

    private async Task<bool> WaitAsync(bool isGrainCall, CancellationToken cancellationToken) => isGrainCall
        ? (await Cluster.Client.GetTokenBucket("one", "1").WaitForPermitsAsync(1, Minute, cancellationToken: cancellationToken)).IsAllowed
        : (await Cluster.Throttle.AcquireAsync(new(User, 1, Minute), cancellationToken)).IsAllowed;
}
