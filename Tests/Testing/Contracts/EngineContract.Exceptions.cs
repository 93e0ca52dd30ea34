using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

public abstract partial class EngineContract
{
    private const string Suspended = "This account is suspended.";

    /// <summary>A general limit, an office without one, a customer with another one, and an account that is blocked.</summary>
    private static readonly Rule[] Exceptions =
    [
        LimitBy.TokenBucket("general", 1, "1/h", "user") with { Match = [Condition.Not("ip", "10.0.0.0/8")] },
        LimitBy.TokenBucket("customer", 2, "1/h", "user") with { Match = [new("user", "acme")], InsteadOf = ["general"] },
        LimitBy.Unlimited("office") with { Match = [new("ip", "10.0.0.0/8")] },
        LimitBy.Block("suspended", Suspended) with { Match = [new("user", "mallory")], InsteadOf = ["general", "office"] },
    ];

    [Fact]
    public async Task Exceptions_EachCaller_GetsItsOwnLimit()
    {
        await using var engine = await StartAsync(Exceptions);
        async Task<string> AskThriceAsync(string user, string ip)
        {
            var decisions = new List<Decision>();
            for (var i = 0; i < 3; i++)
            {
                decisions.Add(await engine.Throttle.AcquireAsync([("user", user), ("ip", ip)]));
            }

            return $"{decisions.Count(d => d.IsAllowed)} by {string.Join(", ", decisions[0].Rules.Select(r => r.Rule.Id))}";
        }

        Assert.Equal("1 by general", await AskThriceAsync("42", "192.0.2.1"));
        Assert.Equal("3 by office", await AskThriceAsync("42", "10.0.0.1"));
        Assert.Equal("2 by customer", await AskThriceAsync("acme", "192.0.2.1"));
        Assert.Equal("0 by suspended", await AskThriceAsync("mallory", "10.0.0.1"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Block_HowItIsAsked_RefusesForGoodWithItsReason(int cost)
    {
        await using var engine = await StartAsync(Exceptions);
        ThrottleRequest request = new([("user", "mallory"), ("ip", "10.0.0.1")], cost);
        var waiting = request with { MaxWait = TimeSpan.FromDays(1) };

        Decision[] decisions =
        [
            await engine.Throttle.AcquireAsync(request),
            await engine.Throttle.AcquireAsync(waiting),
            await engine.Throttle.ReserveAsync(waiting),
            await engine.Throttle.PeekAsync(request),
            .. await engine.Throttle.ReserveEachAsync([request, request]),
        ];

        Assert.All(decisions, decision =>
        {
            Assert.Equal((false, true, Suspended), (decision.IsAllowed, decision.NeverFits, decision.Reason));
            Assert.Equal((0, 0, TimeSpan.Zero), (decision.Limit, decision.Remaining, decision.RetryAfter));
        });
    }

    [Fact]
    public async Task Block_AmongOtherRules_TakesNothingFromThem()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("user", 5, "1/h", "user"), LimitBy.Unlimited("count"), LimitBy.Block("all"));

        var decision = await engine.Throttle.AcquireAsync([("user", "1")], maxWait: TimeSpan.FromSeconds(1));

        Assert.Equal((false, "all", null), (decision.IsAllowed, decision.Rule?.Id, decision.Reason));
        Assert.Equal(5, (await engine.Throttle.InspectAsync("user", "1"))?.Limiter.Remaining);
    }

    [Fact]
    public async Task Unlimited_AmongOtherRules_LeavesTheDecisionToThem()
    {
        await using var engine = await StartAsync(LimitBy.Unlimited("count", "user"), LimitBy.TokenBucket("user", 5, "1/h", "user"));

        var taken = await engine.Throttle.AcquireAsync([("user", "1")], cost: 2);

        Assert.Equal(("user", 3L), (taken.Rule?.Id, taken.Remaining));
        Assert.True(await engine.Throttle.ReturnAsync(taken));
        Assert.Equal(5, (await engine.Throttle.InspectAsync("user", "1"))?.Limiter.Remaining);
        Assert.True((await engine.Throttle.InspectAsync("count", "1"))?.IsAllowed);
        Assert.False(await engine.Throttle.ResetAsync("count", "1"));
    }

    [Fact]
    public async Task Rules_ThatBecomeExceptions_ApplyAtOnceAndBack()
    {
        var limited = LimitBy.TokenBucket("user", 1, "1/m", "user");
        await using var engine = await StartAsync(limited);
        await engine.Throttle.AcquireAsync([("user", "1")]);

        await engine.Rules.ReplaceAsync([limited with { Limit = new UnlimitedSpec() }]);
        Assert.True((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);

        await engine.Rules.ReplaceAsync([limited]);
        Assert.True((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);
        Assert.False((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);
    }
}
