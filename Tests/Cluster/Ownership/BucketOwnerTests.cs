using System.Text.RegularExpressions;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Ownership;

/// <summary>The life of one key, without a silo.</summary>
public sealed class BucketOwnerTests
{
    private static readonly Rule InMemory = LimitBy.TokenBucket("burst", 10, "1/1m", "user") with { Durability = Durability.Memory };
    private static readonly Rule Prepaid = LimitBy.Credits("paid", 1_000, 100, "user");

    [Fact]
    public Task FirstCall_OfAPersistedRule_PassesEveryStateUpToDirect() => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        Assert.Equal(OwnerState.Unloaded, bench.Owner.State);
        bench.Storage.Hold();

        var asking = bench.AcquireAsync(3);
        Assert.Equal((OwnerState.Loading, null), (bench.Owner.State, bench.AskDirectly(0)));

        bench.Storage.Release(StorageOperation.Read);
        await Eventually.IsTrueAsync(() => bench.Owner.State == OwnerState.Writing, "the grant is being written");
        Assert.Equal((false, null), (asking.IsCompleted, bench.AskDirectly(0)));

        bench.Storage.Release();
        Assert.Equal(97, (await asking).Remaining);
        Assert.Equal((OwnerState.Direct, 97, null), (bench.Owner.State, bench.AskDirectly(0), bench.Timer));
    });

    [Theory]
    [InlineData(Durability.Memory)]
    [InlineData(Durability.Persisted)]
    public Task Override_ThatIsRemovedWhileTheBucketFollowsIt_EndsThen(Durability durability)
    {
        var rule = LimitBy.TokenBucket("api", 1_000, "10/d", "user") with { Durability = durability };
        var faster = LimitBy.TokenBucket("api", 10_000, "100/d", "user").Limit;
        return OwnerBench.RunAsync(rule, async bench =>
        {
            var overrides = bench.Owner.Context.Silo.Rules.Overrides;
            overrides.Clock = new(bench.Owner.Context.Silo.Clock);
            await bench.AcquireAsync(1_000);
            bench.Time.Advance(TimeSpan.FromDays(1));
            overrides.Set(new("api", "1", faster, EditNote.Program));
            bench.Time.Advance(TimeSpan.FromDays(3));

            OverrideRace.Run(overrides, "api", () => bench.Owner.Wake(), () => overrides.Remove("api", "1"));
            bench.Time.Advance(TimeSpan.FromDays(2.05));

            Assert.Equal(10 + 300 + 20 - 1, (await bench.AcquireAsync(1)).Remaining);
        });
    }

    [Fact]
    public Task Exit_OfABucketInMemory_KeepsItUntilItIsFullAndNoLonger() => OwnerBench.RunAsync(InMemory, async bench =>
    {
        await bench.AcquireAsync(0);
        Assert.Equal(TimeSpan.Zero, bench.KeptFor);

        await bench.AcquireAsync(2);
        Assert.Equal((TimeSpan.FromMinutes(2 + 1), null), (bench.KeptFor, bench.Timer));

        Assert.Equal(1, bench.AskDirectly(7));
        await bench.CatchUpAsync();
        Assert.Equal(TimeSpan.FromMinutes(9 + 1), bench.KeptFor);

        await bench.RunAsync(new ResetOp());
        Assert.Equal(TimeSpan.Zero, bench.KeptFor);
    });

    [Fact]
    public Task Timer_AfterReservedPermits_WritesTheExactStateAndEnds() => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        for (var i = 0; i < 3; i++)
        {
            await bench.AcquireAsync(1);
        }

        Assert.Equal(new BucketGrainOptions().FlushInterval, bench.Timer);
        bench.FireTimer();
        Assert.Equal((OwnerState.Direct, null), (bench.Owner.State, bench.Timer));

        bench.Crash();
        Assert.Equal(97, (await bench.AcquireAsync(0)).Remaining);
    });

    [Theory]
    [InlineData(StorageFault.FailsBefore)]
    [InlineData(StorageFault.FailsAfter)]
    public Task Write_Fails_CostsNothingInMemoryOrInStorage(StorageFault fault) => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        await bench.AcquireAsync(10);
        bench.Storage.Break((operation, _) => operation == StorageOperation.Write ? fault : StorageFault.None);

        Assert.Equal(FailureReason.Storage, (await bench.AcquireAsync(20)).ToAnswer().Error?.Reason);
        Assert.Equal((OwnerState.Direct, 90), (bench.Owner.State, bench.AskDirectly(0)));

        bench.Storage.Break(null);
        bench.FireTimer();
        bench.Crash();
        Assert.Equal(90, (await bench.AcquireAsync(0)).Remaining);
    });

    [Fact]
    public Task Write_OfACreditFails_AlsoFailsTheCallThatHasSpentIt() => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        await bench.AcquireAsync(100);
        var writes = 0;
        bench.Storage.Break((operation, _) => operation == StorageOperation.Write && writes++ == 0 ? StorageFault.FailsBefore : StorageFault.None);
        bench.Storage.Hold(StorageOperation.Write);
        var (buying, spending) = (bench.RunAsync(new CreditOp(50, "order-1")), bench.AcquireAsync(30));

        bench.Storage.Release();

        Assert.Equal((FailureReason.Storage, BucketStatus.Failed), ((await buying).Error?.Reason, (await spending).Status));
        Assert.Equal(0, (await bench.AcquireAsync(0)).Remaining);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Write_OutlastsItsCaller_IsTakenBackWhenItEnds(bool isCancelled) => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        await bench.AcquireAsync(10);
        using var leaving = new CancellationTokenSource();
        bench.Storage.Hold(StorageOperation.Write);
        var asking = bench.AcquireAsync(20, leaving.Token);

        if (isCancelled)
        {
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking);
        }
        else
        {
            bench.RealTime.Advance(TimeSpan.FromSeconds(5));
            Assert.Equal(BucketStatus.Failed, (await asking).Status);
        }

        bench.Storage.Release();
        await Eventually.IsTrueAsync(() => bench.Owner.State == OwnerState.Direct, "the record is corrected");
        bench.Crash();
        Assert.Equal(90, (await bench.AcquireAsync(0)).Remaining);
    });

    [Fact]
    public Task Write_MeetsTheRecordOfAnotherOwner_EndsTheActivation() => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        await bench.AcquireAsync(10);
        bench.Storage.Break((operation, _) => operation == StorageOperation.Write ? StorageFault.Conflict : StorageFault.None);

        Assert.Equal(BucketStatus.Failed, (await bench.AcquireAsync(20)).Status);

        Assert.Equal((OwnerState.Leaving, true, null), (bench.Owner.State, bench.IsEnding, bench.AskDirectly(0)));
    });

    [Fact]
    public Task Calls_DuringAWrite_ShareTheNextOne() => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        bench.Storage.Hold(StorageOperation.Write);
        var asking = Enumerable.Range(0, 20).Select(_ => bench.AcquireAsync(1)).ToArray();

        bench.Storage.Release();

        Assert.Equal(Enumerable.Range(80, 20).Reverse(), (await Task.WhenAll(asking)).Select(reply => (int)reply.Remaining));
        Assert.Equal(2, bench.Storage.WritesOf(bench.Id));
    });

    [Fact]
    public Task Rule_IsRemovedAndReturns_FindsItsBalance() => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        await bench.AcquireAsync(10);

        bench.Publish();
        Assert.Equal((BucketStatus.Stale, OwnerState.Unloaded), ((await bench.AcquireAsync(1)).Status, bench.Owner.State));

        bench.Publish(Prepaid);
        Assert.Equal((90, OwnerState.Direct), ((await bench.AcquireAsync(0)).Remaining, bench.Owner.State));
    });

    [Fact]
    public Task WaitQueue_WhileItHasCallers_KeepsDirectCallsOut() => OwnerBench.RunAsync(InMemory, async bench =>
    {
        await bench.AcquireAsync(10);

        var (waiting, _) = await bench.Owner.ExecuteAsync(
            new(1, IsRequest: true),
            transaction => WaitQueue.WaitAsync(bench.Owner, transaction, Guid.Empty, 1, TimeSpan.TicksPerHour, direct: null, default),
            default);
        Assert.Equal((OwnerState.Ready, TimeSpan.FromMinutes(1), null), (bench.Owner.State, bench.Timer, bench.AskDirectly(0)));

        bench.FireTimer();
        Assert.True((await waiting!).Reply.IsAllowed);
        Assert.Equal((OwnerState.Direct, null, 0), (bench.Owner.State, bench.Timer, bench.AskDirectly(0)));
    });

    [Fact]
    public Task DirectCalls_DuringGrainCallsAndTimers_AreAllAnsweredAndCountedOnce() => OwnerBench.RunAsync(
        LimitBy.TokenBucket("big", 1_000_000, "1/1m", "user") with { Durability = Durability.Memory },
        async bench =>
        {
            const int Calls = 20_000;
            await bench.AcquireAsync(1);

            var direct = Task.Run(() => Enumerable.Range(0, Calls).Count(_ => bench.AskDirectly(1) is not null));
            for (var i = 0; i < Calls; i++)
            {
                await bench.AcquireAsync(1);
                bench.Owner.Wake();
            }

            Assert.Equal(Calls, await direct);
            Assert.Equal(1_000_000 - 1 - (2 * Calls), bench.AskDirectly(0));
        });

    [Fact]
    public Task Storage_IsNeverCalledUnderTheLockOfDirectCalls() => OwnerBench.RunAsync(Prepaid, async bench =>
    {
        var wasLocked = new List<bool>();
        bench.Storage.Delay = _ =>
        {
            wasLocked.Add(Monitor.IsEntered(bench.Owner.Direct));
            return Task.CompletedTask;
        };

        await bench.AcquireAsync(1);
        await bench.AcquireAsync(1);
        bench.FireTimer();

        // A read, an exact write, a write that reserves permits, and the flush.
        Assert.Equal([false, false, false, false], wasLocked);
    });

    [Fact]
    public Task InlineCalls_OneWithAnInvalidLimit_ChangeNothing() => OwnerBench.RunAsync(
        InMemory,
        async bench =>
        {
            var (valid, invalid) = (InMemory.Limit, LimitBy.SlidingLog("none", 0, "1m").Limit);

            await Assert.ThrowsAsync<ArgumentException>(async () => await InlineCalls.AnswerAsync(bench.Owner, [Take(valid), Take(invalid)], default));

            Assert.Equal(9, (await InlineCalls.AnswerAsync(bench.Owner, [Take(valid)], default))[0].Remaining);
            static InlineCallWire Take(LimiterSpec limit) => InlineCallWire.From(new("space", "1", limit, 1), LimitWire.From(limit));
        },
        BucketGrainKey.OfInline("space", "1"));

    [Fact]
    public void Manual_HasADiagramWithEveryState()
    {
        var manual = File.ReadAllText(Path.Combine(Repository.Root, "docs", "architecture.md"));

        var states = Regex.Matches(manual, @"^ +([A-Z]\w+) -->", RegexOptions.Multiline, TimeSpan.FromMinutes(1))
            .TakeWhile(arrow => arrow.Index < manual.IndexOf("flowchart", StringComparison.Ordinal)).Select(arrow => arrow.Groups[1].Value);

        Assert.Equal(Enum.GetNames<OwnerState>().Order(StringComparer.Ordinal), states.Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public Task End_IsFinal() => OwnerBench.RunAsync(InMemory, async bench =>
    {
        await bench.AcquireAsync(1);

        bench.Owner.End();
        bench.Owner.Tenancy.End(LeaveReason.Fault);
        bench.Owner.Leave();
        bench.Owner.LeaveForRoom();

        Assert.Equal((OwnerState.Ended, null, 0), (bench.Owner.State, bench.AskDirectly(0), bench.Owner.Context.Owned.Count));
    });
}
