using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Blocks with an end.</content>
public abstract partial class EngineContract
{
    [Fact]
    public async Task Block_WithAnEnd_TellsWhenToRetry()
    {
        await using var engine = await StartAsync(PerUser, LimitBy.TokenBucket("teams", 5, "5/h", "team"));
        var length = TimeSpan.FromMinutes(15);
        await OverrideAsync(engine, "1", new BlockSpec("Later."), engine.Now + length);
        ThrottleRequest[] requests = [new([("user", "1")]), new([("user", "1"), ("team", "a")])];

        Decision[] decisions =
        [
            await engine.Throttle.ReserveAsync(requests[0]), await engine.Throttle.ReserveAsync(requests[1]),
            await engine.Throttle.PeekAsync(requests[0]), .. await engine.Throttle.ReserveEachAsync(requests),
        ];

        Assert.All(decisions, one => Assert.Equal((false, false, length, "Later."), (one.IsAllowed, one.NeverFits, one.RetryAfter, one.Reason)));
        await engine.AdvanceAsync(length);
        Assert.True((await engine.Throttle.ReserveAsync(requests[0])).IsAllowed);
    }
}
