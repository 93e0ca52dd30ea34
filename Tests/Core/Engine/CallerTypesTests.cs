using System.Diagnostics;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>The types that applications make, compare and mock: requests, decisions, leases and rules.</summary>
public sealed class CallerTypesTests
{
    [Fact]
    public void Request_HoweverItWasMade_CostsOneUnlessItSays()
    {
        ThrottleRequest[] requests = [default, new(), new() { Rule = "r" }, new([]), default(ThrottleRequest) with { Key = "k" }, Activator.CreateInstance<ThrottleRequest>()];

        Assert.All(requests, request => Assert.Equal(1, request.Cost));
        Assert.Equal(default, new ThrottleRequest([]));
        Assert.Equal((1, 1), (default(InlineCall).Permits, new InlineCall { Key = "k" }.Permits));
        Assert.All(new[] { long.MinValue, -1, 0, 1, 2, long.MaxValue }, cost =>
        {
            var (_, taken, _) = new ThrottleRequest([], cost) with { Rule = "r" };
            Assert.Equal((cost, cost, cost), (taken, new ThrottleRequest { Cost = cost }.Cost, new InlineCall { Permits = cost }.Permits));
        });
    }

    [Fact]
    public void Initializer_OfOtherStructs_HasTheDefaultsOfTheConstructor()
    {
        using var trace = new Activity("caller").Start();

        Assert.Equal(new Grant(1, 2), new Grant { Permits = 1, ValidAt = 2 });
        Assert.Equal(new Work("a", "x"u8.ToArray()), new Work { Id = "a", Payload = "x"u8.ToArray() });
        Assert.NotEqual(new Work("a", "x"u8.ToArray()), new Work("a", "y"u8.ToArray()));
    }

    [Theory]
    [InlineData("a1 b2", "a1 b2", true)]
    [InlineData("a1 b2", "b2 a1", true)]
    [InlineData("a1 a2 b2", "a1 b2 b3", true)]
    [InlineData("a1 b2", "a2 b1", false)]
    [InlineData("a1 a2", "a2 a1", false)]
    [InlineData("a1 a1", "a1 b1", false)]
    [InlineData("a1", "a1 b2", false)]
    [InlineData("a1", "A1", false)]
    public void Requests_WithTheSameValues_AreEqual(string left, string right, bool areEqual)
    {
        var (one, other) = (Parse(left), Parse(right));

        Assert.Equal((areEqual, areEqual, areEqual), (one == other, other.Attributes == one.Attributes, new HashSet<ThrottleRequest> { one }.Contains(other)));
        Assert.True(one.Attributes == one.Attributes.BoundInKeys());

        static ThrottleRequest Parse(string text) => new([.. text.Split(' ').Select(pair => (pair[..1], pair[1..]))]) { Id = new("id") };
    }

    [Fact]
    public void Factories_WithinTheirBounds_MakeWholeDecisions()
    {
        Assert.Equal("allowed by 'test', 99 of 100 left", $"{Decision.Allowed().ThrowIfRefused()}");
        Assert.Equal("allowed by 'test', 500 of 500 left", $"{Decision.Allowed(500)}");
        Assert.Equal("allowed by 'mine', 0 of 1 left", $"{Decision.Allowed(0, 1, "mine")}");
        Assert.True(Decision.Failed(isAllowed: true) is { IsAllowed: true, Error.Reason: FailureReason.OwnerUnreachable });
        Assert.Equal(Failure.RetryAfter, Assert.Throws<ThrottleRefusedException>(Decision.Failed(isAllowed: false).ThrowIfRefused).RetryAfter);
        Assert.Throws<ArgumentOutOfRangeException>("remaining", () => Decision.Allowed(-1));
        Assert.Throws<ArgumentOutOfRangeException>("remaining", () => Decision.Allowed(2, 1));
        Assert.Throws<ArgumentOutOfRangeException>("limit", () => Decision.Allowed(limit: 0));
        Assert.Throws<ArgumentOutOfRangeException>("retryAfter", () => Decision.Refused(TimeSpan.Zero));
    }

    [Theory]
    [InlineData(1, "1us")]
    [InlineData(10_001, "2ms")]
    [InlineData(15_000_000, "1500ms")]
    [InlineData(100_000_001, "11s")]
    [InlineData(599_428_897, "1m")]
    [InlineData(long.MaxValue, "922337203685s")]
    public void Text_OfARefusal_RoundsItsWaitUp(long ticks, string expected)
    {
        var decision = Decision.Refused(new(ticks));

        Assert.Equal(($"refused by 'test', retry after {expected}", $"refused, retry after {expected}"), ($"{decision}", $"{decision.Rules[0].Limiter}"));
    }

    [Fact]
    public async Task Lease_UntilItIsDisposed_KeepsItsPlaceAndRefundsNoRate()
    {
        var clock = new VirtualTimeProvider(DateTimeOffset.UnixEpoch);
        await using var throttle = new LocalThrottle([LimitBy.Concurrency("jobs", 1, "30s"), LimitBy.TokenBucket("rate", 5, "1/d")], new LocalThrottleOptions { TimeProvider = clock });
        var first = (await throttle.LeaseAsync([])).ThrowIfRefused();
        clock.Advance(TimeSpan.FromMinutes(5));

        await using var refused = await throttle.LeaseAsync(new([]));
        Assert.Same(refused.Decision, Assert.Throws<ThrottleRefusedException>(refused.ThrowIfRefused).Decision);
        Assert.Null(await throttle.RenewLeaseAsync(refused.Decision));
        Assert.Equal(clock.GetUtcNow().AddSeconds(30), await throttle.RenewLeaseAsync(first.Decision));

        await first.DisposeAsync();
        await using var second = await throttle.LeaseAsync([]);
        await first.DisposeAsync();
        Assert.Equal([0, 3], (await throttle.PeekAsync(new([], Cost: 0))).Rules.Select(rule => rule.Limiter.Remaining));
    }

    [Fact]
    public async Task Fake_BehindEveryShorthand_RecordsTheRequests()
    {
        var fake = new FakeThrottle(_ => Decision.Allowed());

        await using var lease = await fake.LeaseAsync([], cost: 2);
        await using var hold = await fake.HoldAsync(new([], 3));
        await using var permit = await fake.PermitAsync(new ThrottleRequest([], 4));
        await ((IThrottle)fake).ReserveEachAsync([new([], 5)]);

        Assert.Equal(PermitOutcome.Started, await permit.StartAsync());
        Assert.Equal([2, 3, 4, 5], fake.Requests.Select(request => request.Cost));
    }

    [Fact]
    public void LimitBy_WithATimeSpan_MakesTheRuleOfTheText()
    {
        var minute = TimeSpan.FromMinutes(1);

        Assert.Equal(LimitBy.TokenBucket("a", 5, "3/m", "k"), LimitBy.TokenBucket("a", 5, 3, minute, "k"));
        Assert.Equal(LimitBy.Gcra("a", "3/m", 5, "k"), LimitBy.Gcra("a", 3, minute, 5, "k"));
        Assert.Equal(LimitBy.LeakyBucket("a", 5, "3/m", "k"), LimitBy.LeakyBucket("a", 5, 3, minute, "k"));
        Assert.Equal(LimitBy.FixedWindow("a", 5, "1m", "k"), LimitBy.FixedWindow("a", 5, minute, "k"));
        Assert.Equal(LimitBy.SlidingLog("a", 5, "1m", "k"), LimitBy.SlidingLog("a", 5, minute, "k"));
        Assert.Equal(LimitBy.SlidingWindow("a", 5, "1m", "k"), LimitBy.SlidingWindow("a", 5, minute, "k"));
        Assert.Equal(LimitBy.Spacing("a", "1m", 5, "k"), LimitBy.Spacing("a", minute, 5, "k"));
        Assert.Equal(LimitBy.Queue("a", 5, "3/m", "k"), LimitBy.Queue("a", 5, 3, minute, "k"));
        Assert.Equal(LimitBy.Concurrency("a", 5, "1m", "k"), LimitBy.Concurrency("a", 5, minute, "k"));
        Assert.Equal(LimitBy.FairShare("a", "3/m", 5, "m", "k"), LimitBy.FairShare("a", 3, minute, 5, "m", "k"));
        Assert.All(new[] { TimeSpan.MinValue, Timeout.InfiniteTimeSpan, TimeSpan.Zero, TimeSpan.MaxValue }, wrong => Assert.All(
            new[] { LimitBy.TokenBucket("a", 5, 3, wrong), LimitBy.FixedWindow("a", 5, wrong), LimitBy.Concurrency("a", 5, wrong), LimitBy.Spacing("a", wrong, 5) },
            rule => Assert.Throws<InvalidRulesException>(() => new RuleSet([rule]))));
    }
}
