using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Guest;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Usage;

/// <summary>The counts and the warnings of grain calls that pass no engine.</summary>
public sealed class DirectCallTests(PlainCluster cluster) : IClassFixture<PlainCluster>
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private UsageMeter Meter => cluster.Silo.GetRequiredService<ThrottleInstruments>().Usage;

    [Fact]
    public async Task Calls_OfEveryKind_CountOnce()
    {
        var bucket = await BucketAsync(LimitBy.TokenBucket("kinds", 10, "1/h", "user"));

        var first = await bucket.AcquireAsync(2);
        await bucket.AcquireEachAsync([1, 100, 3]);
        await bucket.WaitForPermitsAsync(1, TimeSpan.Zero);
        await bucket.LeaseAsync();
        Assert.True(await bucket.ReturnAsync(first));
        Assert.False(await bucket.ReturnAsync(first));
        await bucket.ReserveAsync(6, Day);
        await bucket.WaitForPermitsAsync(1, TimeSpan.Zero);
        await bucket.GetStateAsync();

        Assert.Equal(new UsageCounts(6, 2, 0, 0, 14), await cluster.UsageOfAsync("kinds"));
        Assert.Equal(2, ReturnedOf("kinds"));
        Assert.Empty(WarningsOf("kinds"));
    }

    [Fact]
    public async Task Calls_OfTheEngine_AreNotCountedAgainOrWarnedOf()
    {
        await BucketAsync(LimitBy.TokenBucket("engine", 10, "1/h", "user") with { Cost = new(2) });
        var bucket = cluster.Silo.GetRequiredService<IGrainFactory>().GetTokenBucket("engine", "ada");

        await bucket.ReturnAsync(await bucket.DecideAsync());
        await bucket.DecideAsync(maxWait: Day);

        Assert.Equal(new UsageCounts(2, 0, 0, 0, 4), await cluster.UsageOfAsync("engine"));
        Assert.Equal(2, ReturnedOf("engine"));
        Assert.Empty(WarningsOf("engine"));
    }

    [Fact]
    public async Task Wait_InLineForALease_CountsWhenItIsServed()
    {
        var bucket = await BucketAsync(LimitBy.Concurrency("line", 1, "1h", "user"));
        var first = await bucket.AcquireAsync();
        using var cancel = new CancellationTokenSource();
        var served = bucket.WaitForPermitsAsync(1, Day).AsTask();
        var leaving = bucket.WaitForPermitsAsync(1, Day, cancellationToken: cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving);

        await bucket.ReturnAsync(first);
        await served.WaitAsync(Patience.OfTest);

        Assert.Equal(new UsageCounts(2, 0, 0, 0, 2), await cluster.UsageOfAsync("line"));
        Assert.Equal(0, ReturnedOf("line"));
    }

    [Fact]
    public async Task Wait_WhoseBucketMoves_CountsItsPromiseOnce()
    {
        var bucket = await BucketAsync(LimitBy.TokenBucket("moved", 1, "1/10s", "user"));
        await bucket.AcquireAsync();
        var waiting = bucket.WaitForPermitsAsync(1, Day).AsTask();
        await Eventually.IsTrueAsync(async () => (await bucket.GetStateAsync()).ResetAfter.TotalSeconds > 10, "the caller waits");

        await cluster.Host.DeactivateAsync(bucket);
        await Eventually.IsTrueAsync(async () => (await cluster.UsageOfAsync("moved")).Allowed > 1, "the promise is counted");
        await Eventually.IsTrueAsync(AdvanceAsync, "the caller goes");
        await waiting;

        Assert.Equal(new UsageCounts(2, 0, 0, 0, 2), await cluster.UsageOfAsync("moved"));

        // The caller starts its timer when the promise arrives, which can be after it was counted.
        Task<bool> AdvanceAsync()
        {
            cluster.Time.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(waiting.IsCompleted);
        }
    }

    [Fact]
    public async Task Calls_WithALimitInCode_CountUnderTheirSpace()
    {
        var bucket = cluster.Client.GetInlineBucket(LimitBy.TokenBucket("code", 2, "1/h"), "ada");

        var first = await bucket.AcquireAsync(2);
        await bucket.AcquireAsync();
        await bucket.InspectAsync();
        await bucket.ReturnAsync(first);

        Assert.Equal(new UsageCounts(1, 1, 0, 0, 2), await cluster.UsageOfAsync(InlineCall.CountedAs("grain")));
        Assert.Equal(2, ReturnedOf(InlineCall.CountedAs("grain")));
    }

    [Theory]
    [InlineData("off")]
    [InlineData("shadow")]
    [InlineData("percent")]
    [InlineData("cost")]
    [InlineData("overflow")]
    [InlineData("plans")]
    [InlineData("conversion")]
    public async Task Calls_UnderAnIgnoredSetting_KeepTheirAnswersAndWarnOnce(string setting)
    {
        await BucketAsync(LimitBy.TokenBucket("target", 1, "1/h", "user"));
        await BucketAsync(WithSetting(LimitBy.TokenBucket(setting, 1, "1/h", "user"), setting));

        foreach (var user in new[] { "Ada", "Bob" })
        {
            var bucket = cluster.Client.GetTokenBucket(setting, user);
            Assert.True((await bucket.AcquireAsync()).IsAllowed);
            Assert.False((await bucket.AcquireAsync()).IsAllowed);
        }

        Assert.Equal(new UsageCounts(2, 2, 0, 0, 2), await cluster.UsageOfAsync(setting));
        ApprovedMessages.Expect(setting, Assert.Single(WarningsOf(setting)));
    }

    [Theory]
    [InlineData("fails-open", OnError.Allow, 1)]
    [InlineData("fails-closed", OnError.Deny, 0)]
    public async Task Call_ThatFails_CountsAsAnErrorAndWarnsIfTheRuleFailsOpen(string id, OnError onError, int warnings)
    {
        var bucket = await BucketAsync(LimitBy.Credits(id, 10, 10, "user") with { OnError = onError });
        cluster.Storage.Break((_, grain) => grain == bucket.GetGrainId() ? StorageFault.FailsBefore : StorageFault.None);

        var reply = await bucket.AcquireAsync();
        cluster.Storage.Break(null);

        Assert.Equal((BucketStatus.Failed, false), (reply.Status, reply.IsAllowed));
        Assert.Equal(new UsageCounts(0, 0, 0, 1, 0), await cluster.UsageOfAsync(id));
        Assert.Equal(warnings, WarningsOf(id).Count());
    }

    private static Rule WithSetting(Rule rule, string setting) => setting switch
    {
        "off" => rule with { Mode = RuleMode.Off },
        "shadow" => rule with { Mode = RuleMode.Shadow },
        "percent" => rule with { Percent = 10 },
        "cost" => rule with { Cost = Cost.Of("words") },
        "overflow" => rule with { Overflow = "target" },
        "plans" => rule with { Plans = new("plan", [new("pro", new TokenBucketSpec(50, Rate.Parse("1/h")))]) },
        _ => rule with { Key = ["user|lower"] },
    };

    private long ReturnedOf(string rule) => Meter.ReadReturned().Where(row => row.Rule == rule).Sum(row => row.Permits);

    private IEnumerable<string> WarningsOf(string rule) => cluster.SiloLog.Lines.Where(
        line => line.Contains($"'{rule}'", StringComparison.Ordinal) && line.Contains("DecideAsync", StringComparison.Ordinal));

    private async Task<ITokenBucketGrain> BucketAsync(Rule rule)
    {
        await cluster.Client.GetRules().SetAsync(rule);
        return cluster.Client.GetTokenBucket(rule.Id, "ada");
    }
}
