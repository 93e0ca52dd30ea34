using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

/// <summary>The look at the bucket of a request's own spelling: when it is needed, and what follows if it fails.</summary>
public sealed class WrittenKeyTests
{
    private static readonly ThrottleRequest Request = new([("authorization", "bearer T"), ("ip", "192.0.2.1")]);

    [Theory]
    [InlineData("1d", RuleMode.Enforce, "bearer T", 1)]
    [InlineData("1d", RuleMode.Enforce, "Bearer T", 0)]
    [InlineData("1d", RuleMode.Shadow, "bearer T", 0)]
    [InlineData("1m", RuleMode.Enforce, "bearer T", 0)]
    public async Task Look_IsNeededOnlyForAnotherSpellingUnderALastingRule(string window, RuleMode mode, string value, int looks)
    {
        await using var local = new LocalThrottle([LimitBy.SlidingLog("api", 5, window, "authorization") with { Mode = mode }]);
        var buckets = new WatchedBuckets(local.Buckets);

        var decision = await EngineOf(local, buckets).AcquireAsync(new([("authorization", value)]));

        Assert.Equal(("Bearer T", looks), (decision.Rules[0].Key, buckets.Looks));
    }

    [Fact]
    public async Task TryReserve_InOneProcess_AnswersAtOnceFromTheWrittenBucket()
    {
        await using var local = new LocalThrottle([LimitBy.Credits("wallet", 100, 0, "authorization")]);
        await local.RunAsync("wallet", "bearer T", new CreditOp(49, "order"));

        Assert.True(local.TryReserve(Request, out var decision));

        Assert.Equal(("bearer T", 48), (decision.Key, decision.Remaining));
    }

    [Theory]
    [InlineData(OnError.Allow, true, 0)]
    [InlineData(OnError.Deny, false, 1)]
    public async Task Look_ThatFails_IsAnsweredByOnErrorAndChargesNoGuess(OnError onError, bool isAllowed, long leftOfAddress)
    {
        var wallet = LimitBy.Credits("wallet", 100, 10, "authorization") with { OnError = onError };
        await using var local = new LocalThrottle([wallet, LimitBy.SlidingLog("address", 1, "1d", "ip")]);
        var engine = EngineOf(local, new(local.Buckets) { Fails = true });

        var peeked = await engine.PeekAsync(Request);
        var decision = await engine.AcquireAsync(Request);

        Assert.All([peeked, decision], one => Assert.Equal((isAllowed, true), (one.IsAllowed, one.Rules[0].Error is not null)));
        Assert.Equal(leftOfAddress, await LeftAsync(local, "address", "192.0.2.1"));
        Assert.Equal((10, 10), (await LeftAsync(local, "wallet", "bearer T"), await LeftAsync(local, "wallet", "Bearer T")));
        Assert.False((await engine.AcquireAsync(Request)).IsAllowed);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("job", true)]
    public async Task Look_ThatFailsBesideASharedBucketInUse_LetsThatDecideUnlessItMayBeARepeat(string? id, bool failsOpen)
    {
        await using var local = new LocalThrottle([LimitBy.Credits("wallet", 100, 1, "authorization")]);
        await local.AcquireAsync(Request);
        var engine = EngineOf(local, new(local.Buckets) { Fails = true });

        var decision = await engine.AcquireAsync(Request with { Id = id is null ? null : new(id) });

        Assert.Equal((failsOpen, failsOpen), (decision.IsAllowed, decision.Error is not null));
    }

    [Theory]
    [InlineData("bearer T")]
    [InlineData("Bearer T")]
    public void Customer_InAnySpellingOfTheScheme_HasTheKeysOfAll(string value)
    {
        var customer = new CustomerKeys(new([LimitBy.Credits("wallet", 100, 0, "authorization")]), value, Attribute: null);

        Assert.Equal([true, true, false], ((string[])["BEARER T", "Bearer T", "Bearer t"]).Select(key => customer.Has("wallet", key)));
    }

    [Fact]
    public async Task Refund_WhoseLookFails_ReportsTheFailureAndPaysNothing()
    {
        await using var local = new LocalThrottle([LimitBy.Credits("wallet", 100, 10, "authorization")]);
        await local.AcquireAsync(Request);

        var refund = await EngineOf(local, new(local.Buckets) { Fails = true }).ReturnAsync(Request with { Id = new("job") });

        Assert.NotNull(refund.Rules[0].Error);
        Assert.Equal((10, 9), (await LeftAsync(local, "wallet", "bearer T"), await LeftAsync(local, "wallet", "Bearer T")));
    }

    [Fact]
    public async Task Pause_OfASpellingWithItsOwnBucket_StopsItsRequests()
    {
        await using var local = new LocalThrottle([LimitBy.SlidingLog("api", 5, "1d", "authorization")]);
        await local.AcquireAsync(new ThrottleRequest(default) { Rule = "api", Key = "bearer T" });

        await local.PauseAsync(Request, TimeSpan.FromHours(1));

        Assert.False((await local.AcquireAsync(Request)).IsAllowed);
    }

    private static ThrottleEngine EngineOf(LocalThrottle local, WatchedBuckets buckets) =>
        new(local.Rules, buckets, local.Buckets.Clock, local.Instruments);

    private static async Task<long> LeftAsync(LocalThrottle local, string rule, string key) =>
        (await local.InspectAsync(rule, key))!.Value.Limiter.Remaining;

    private sealed class WatchedBuckets(IBuckets inner) : IBuckets
    {
        public bool Fails { get; init; }

        public int Looks { get; private set; }

        bool IBuckets.AreRemote => true;

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken);

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            inner.AcquireAllAsync(calls, maxWaitTicks, waitUntilDue, cancellationToken);

        public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
        {
            Looks += op is StandingOp ? 1 : 0;
            return op is StandingOp && Fails && call.Key == "bearer T"
                ? new(Answer<TResult>.Failed(Failure.Of(FailureReason.NoAnswer)))
                : inner.RunAsync(call, op, cancellationToken);
        }
    }
}
