using Throttle.Core;
// snippet: inline
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
// end snippet
using Throttle.Core.Local;
using Throttle.Core.Rules;
// snippet: test
using Throttle.Core.Time;
// end snippet

namespace Throttle.Tests.Core.Documents;

/// <summary>The examples of docs/library.md, compiled and run.</summary>
public sealed class LibraryExampleTests
{
    [Fact]
    public async Task Wait_RoomAtOnce_IsAllowed()
    {
        await using var throttle = new LocalThrottle(LimitBy.TokenBucket("per-client", 20, "10/s", "user"));

        // snippet: wait
        var decision = await throttle.AcquireAsync([("user", "42")], maxWait: TimeSpan.FromSeconds(2));

        // end snippet
        Assert.True(decision.IsAllowed);
    }

    [Fact]
    public async Task Lease_OfAReport_IsFreeAgainAfterwards()
    {
        // snippet: lease
        await using var throttle = new LocalThrottle(LimitBy.Concurrency("reports", limit: 3, lease: TimeSpan.FromSeconds(30), key: "user"));
        await using var lease = await throttle.LeaseAsync([("user", "42")]);
        if (lease.IsAllowed)
        {
            await WriteReportAsync();
        }

        // end snippet
        await lease.DisposeAsync();
        Assert.Equal((true, 0), (lease.IsAllowed, throttle.BucketCount));
    }

    [Fact]
    public async Task Fake_AnswersAndRecords()
    {
        // snippet: fake throttle
        var throttle = new FakeThrottle(request => request.Cost > 5 ? Decision.Refused(TimeSpan.FromSeconds(3)) : Decision.Allowed());

        Assert.False((await throttle.AcquireAsync([("user", "42"), ("plan", "free")], cost: 9)).IsAllowed);
        Assert.Equal([new ThrottleRequest([("user", "42"), ("plan", "free")], Cost: 9)], throttle.Requests);

        // end snippet
    }

    [Fact]
    public async Task Hold_SettledAtLess_ChargesWhatWasUsed()
    {
        await using var throttle = new LocalThrottle(LimitBy.TokenBucket("tokens", 1000, "1/d", "user"));

        // snippet: hold
        // using Throttle.Core;
        await using var hold = await throttle.HoldAsync(new([("user", "42")], Cost: 500));
        if (hold.Decision.IsAllowed)
        {
            await hold.SettleAsync(await AnswerAsync());
        }

        // end snippet
        Assert.Equal(880, (await throttle.InspectAsync("tokens", "42"))!.Value.Limiter.Remaining);

        await (await throttle.HoldAsync(new([("user", "42")], Cost: 500))).DisposeAsync();
        Assert.Equal(880, (await throttle.InspectAsync("tokens", "42"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Rules_ReplacedWhileRunning_KeepWhatIsTaken()
    {
        // snippet: change rules
        var rules = new LocalRules([LimitBy.TokenBucket("per-client", capacity: 20, refill: "10/s", key: "user")]);
        await using var throttle = new LocalThrottle(rules);

        await rules.ReplaceAsync([LimitBy.TokenBucket("per-client", capacity: 50, refill: "25/s", key: "user")]);

        // end snippet
        Assert.Equal(49, (await throttle.AcquireAsync([("user", "42")])).Remaining);
    }

    [Fact]
    public async Task Key_AskedDirectly_IsTheBucketOfTheAttributes()
    {
        await using var throttle = new LocalThrottle(LimitBy.TokenBucket("per-client", 20, "10/s", "user"));

        // snippet: by key
        var perClient = throttle.For("per-client");
        var decision = perClient.Acquire("42");

        // end snippet
        Assert.Equal(19, decision.Remaining);
    }

    [Fact]
    public async Task Inline_CallWithItsLimit_IsAnswered()
    {
        await using var throttle = new LocalThrottle();

        // snippet: inline
        var call = new InlineCall(Space: "mine", Key: "user:42", new GcraSpec(Rate.Parse("30/m"), Burst: 16));
        var answer = await throttle.InlineLimits.AskAsync(call);
        var isAllowed = answer.IsAnswered && answer.Value.IsAllowed;

        // end snippet
        Assert.Equal((true, 15), (isAllowed, answer.Value.Remaining));
    }

    // snippet: test
    [Fact]
    public async Task Login_AfterAMinute_IsAllowedAgain()
    {
        var clock = new VirtualTimeProvider(DateTimeOffset.UnixEpoch);
        await using var throttle = new LocalThrottle(
            [LimitBy.SlidingLog("login", limit: 1, window: "1m", key: "ip")], new LocalThrottleOptions { TimeProvider = clock });

        Assert.True((await throttle.AcquireAsync([("ip", "192.0.2.7")])).IsAllowed);
        Assert.False((await throttle.AcquireAsync([("ip", "192.0.2.7")])).IsAllowed);
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.True((await throttle.AcquireAsync([("ip", "192.0.2.7")])).IsAllowed);
    }

    // end snippet
    private static Task WriteReportAsync() => Task.CompletedTask;

    private static Task<long> AnswerAsync() => Task.FromResult(120L);
}
