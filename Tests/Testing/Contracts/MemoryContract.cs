using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <summary>Every engine keeps its buckets within its memory, and goes on serving all who need no more.</summary>
public abstract class MemoryContract
{
    protected const long MemoryBytes = 400_000;

    private const int MostCalls = 40_000;

    private static readonly Rule Balance = new() { Id = "balance", Key = ["customer"], Limit = new CreditsSpec(100, 100) };
    private static readonly Rule Hourly = LimitBy.FixedWindow("flooded", 100_000, "1h", "user");

    /// <summary>The throttle of <see cref="StartAsync"/>.</summary>
    protected abstract IThrottle Limiter { get; }

    /// <summary>The bytes that the engine has counted.</summary>
    protected abstract long UsedBytes { get; }

    [Theory]
    [InlineData("keys", 400)]
    [InlineData("long keys", 80)]
    [InlineData("ids", 500)]
    [InlineData("holds", 500)]
    [InlineData("leases", 3_000)]
    [InlineData("log entries", 6_000)]
    [InlineData("reservations", 1_000)]
    public async Task Acquire_Flood_IsRefusedWithinTheMemoryUntilItsStateEnds(string kind, int least)
    {
        await using var engine = await StartWithAsync(RuleOf(kind));

        var granted = await FloodAsync(kind);

        Assert.InRange(granted, least, 4 * least);
        Assert.InRange(UsedBytes, MemoryBytes / 2, MemoryBytes);
        var held = await Limiter.AcquireAsync(new([("customer", "ann")], 10) { Id = new("job") { IsHold = true } });
        Assert.Equal((null, 90), (held.Error, held.Remaining));

        Advance(TimeSpan.FromDays(2));
        await Eventually.IsTrueAsync(async () => (await AskAsync(kind, granted)).IsAllowed, "the room is free again");
    }

    [Fact]
    public async Task Acquire_FewClientsHaveFilledTheRoomForIds_ServesAllWhoNeedLittleOrNone()
    {
        await using var engine = await StartWithAsync(Hourly);
        var refused = await FloodAsync("holds");
        Attributes client = [("user", $"{refused % 10}")];

        var repeat = await AskAsync("holds", refused % 10);
        var plain = await Limiter.AcquireAsync(client);
        var beyondLimit = await Limiter.AcquireAsync(new(client, 100_000) { Id = new("large") });
        var newcomer = await Limiter.AcquireAsync(new([("user", "new")]) { Id = new("first") });

        Assert.True(repeat.IsRepeated);
        Assert.Equal(100_000 - (refused / 10) - 1, plain.Remaining);
        Assert.Equal((null, false), (beyondLimit.Error, beyondLimit.IsAllowed));
        Assert.Equal((null, 99_999), (newcomer.Error, newcomer.Remaining));
    }

    [Theory]
    [InlineData("keys")]
    [InlineData("keys with ids")]
    public async Task Acquire_KeysHaveFilledTheirRoom_KnownKeysStillGetIds(string kind)
    {
        await using var engine = await StartWithAsync(Hourly);
        await FloodAsync(kind);

        var decision = await Limiter.AcquireAsync(new([("user", "0")]) { Id = new("order") });

        Assert.Equal((null, 99_998), (decision.Error, decision.Remaining));
    }

    [Fact]
    public async Task Acquire_NoRoomForIdsUnderFailOpen_StillGrantsExactlyTheLimit()
    {
        await using var engine = await StartAsync([LimitBy.FixedWindow("open", 500, "1m", "user")]);
        var decisions = new List<Decision>();

        for (var call = 0; call < 600; call++)
        {
            decisions.Add(await AskAsync("ids", 10 * call));
        }

        Assert.Equal(FailureReason.NoRoom, decisions[499].Error?.Reason);
        Assert.Equal(500, decisions.Count(decision => decision.IsAllowed));
    }

    [Theory]
    [InlineData(1, 100)]
    [InlineData(2, 98)]
    public async Task Acquire_NoRoomForIdsBesideAnOverflow_KeepsTheRateLimitAndChargesOnlyGrants(long cost, long balance)
    {
        var quota = LimitBy.FixedWindow("quota", 2, "1d", "customer") with { Overflow = "balance" };
        await using var engine = await StartAsync([LimitBy.FixedWindow("open", 400 + (2 * cost), "1m", "user"), quota, Balance]);
        for (var call = 0; call < 400; call++)
        {
            await AskAsync("ids", 10 * call);
        }

        var request = new ThrottleRequest([("user", "0"), ("customer", "ann")], cost);
        var allowed = new List<bool>();
        foreach (var id in new[] { "a", "b", "c", "d", "b" })
        {
            var decision = await Limiter.AcquireAsync(request with { Id = new(id) });
            allowed.Add(decision.IsAllowed);
        }

        Assert.Equal([true, true, false, false, false], allowed);
        Assert.Equal(balance - 1, (await Limiter.AcquireAsync([("customer", "ann")])).Remaining);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reserve_NoRoomToWaitUnderFailOpen_IsRefusedAndCostsNoOtherRule(bool hasId)
    {
        await using var engine = await StartAsync([Hourly with { Id = "wide", Key = ["site"] }, RuleOf("reservations")]);
        var waiting = await FloodAsync("reservations", step: 10, error: null) / 10;
        var request = new ThrottleRequest([("user", "0"), ("site", "a")]) { MaxWait = TimeSpan.FromHours(1) };

        var refused = await Limiter.ReserveAsync(request with { Id = hasId ? new("order") : null });

        Assert.InRange(waiting, 500, 1_000);
        Assert.Equal((null, false), (refused.Error, refused.IsAllowed));
        Assert.Equal(99_999, (await Limiter.AcquireAsync([("site", "a")])).Remaining);
    }

    [Theory]
    [InlineData("ids")]
    [InlineData("holds")]
    public async Task Acquire_NoRoomForTheIdOfAPayment_ChargesNothingThatCannotBeRepeatedOrSettled(string kind)
    {
        var limit = kind == "ids" ? new CreditsSpec(100_000, 100_000) : Hourly.Limit;
        await using var engine = await StartAsync([Hourly with { Limit = limit }]);
        var remembered = 0;

        for (var call = 0; call < 400; call++)
        {
            var decision = await AskAsync(kind, 10 * call);
            remembered += decision.Error is null ? 1 : 0;
        }

        Assert.InRange(remembered, 150, 399);
        Assert.Equal(99_999 - remembered, (await Limiter.AcquireAsync([("user", "0")])).Remaining);
    }

    [Fact]
    public async Task Acquire_NoRoomForMoreLeases_AReturnedOneCanBeTakenAgain()
    {
        await using var engine = await StartWithAsync(RuleOf("leases"));
        var first = await AskAsync("leases", 0);
        await FloodAsync("leases", step: 10);

        await Limiter.ReturnAsync(first);

        Assert.True((await AskAsync("leases", 0)).IsAllowed);
        Assert.Equal(FailureReason.NoRoom, (await AskAsync("leases", 0)).Error?.Reason);
    }

    [Fact]
    public async Task Credit_NoRoomForItsReceipt_FailsAndAddsNothing()
    {
        await using var engine = await StartAsync([Balance with { Limit = new CreditsSpec(MostCalls, 0) }]);
        var added = 0;

        while (added < 1_000 && (await CreditAsync(added)).IsAnswered)
        {
            added++;
        }

        Assert.InRange(added, 150, 400);
        Assert.Equal(FailureReason.NoRoom, (await CreditAsync(added)).Error?.Reason);
        Assert.Equal(CreditOutcome.Repeated, (await CreditAsync(0)).Value.Outcome);
        Assert.Equal(added - 1, (await Limiter.AcquireAsync([("customer", "ann")])).Remaining);
    }

    /// <summary>Starts an engine with <see cref="MemoryBytes"/>.</summary>
    protected abstract Task<IAsyncDisposable> StartAsync(Rule[] rules);

    protected abstract void Advance(TimeSpan time);

    /// <summary>Waits for the work that frees memory in the background. In so small a room, a caller could outrun it.</summary>
    protected virtual Task KeepUpAsync() => Task.CompletedTask;

    private static Rule RuleOf(string kind) => kind switch
    {
        "leases" => Hourly with { Limit = new ConcurrencySpec(10_000, TimeSpan.TicksPerHour) },
        "log entries" => LimitBy.SlidingLog("flooded", 100_000, "1h", "user"),
        "reservations" => LimitBy.TokenBucket("flooded", 1, "1/s", "user"),
        _ => Hourly,
    };

    private Task<IAsyncDisposable> StartWithAsync(Rule flooded) =>
        StartAsync([flooded with { Durability = Durability.Memory, OnError = OnError.Deny }, Balance]);

    /// <returns>The number of the first call that has found no room.</returns>
    private async Task<int> FloodAsync(string kind, int step = 1, FailureReason? error = FailureReason.NoRoom)
    {
        for (var call = 0; call < MostCalls * step; call += step)
        {
            Advance(TimeSpan.FromTicks(1));
            await KeepUpAsync();
            var decision = await AskAsync(kind, call);
            if (!decision.IsAllowed)
            {
                Assert.Equal(error, decision.Error?.Reason);
                return call;
            }
        }

        throw new InvalidOperationException($"The flood of {kind} was never refused.");
    }

    private async Task<Answer<CreditResult>> CreditAsync(int id) =>
        Assert.NotNull(await Limiter.RunAsync("balance", "ann", new CreditOp(1, $"{id}")));

    private async Task<Decision> AskAsync(string kind, int call)
    {
        Attributes client = [("user", $"{call % 10}")];
        return kind switch
        {
            "keys" => await Limiter.AcquireAsync([("user", $"{call}")]),
            "keys with ids" => await Limiter.AcquireAsync(new([("user", $"{call}")]) { Id = new("first") }),
            "long keys" => await Limiter.AcquireAsync([("user", $"{call:D900}")]),
            "ids" or "holds" => await Limiter.AcquireAsync(new(client) { Id = new($"{call}") { IsHold = kind == "holds" } }),
            "reservations" => await Limiter.ReserveAsync(new(client) { MaxWait = TimeSpan.FromHours(1) }),
            _ => await Limiter.AcquireAsync(client),
        };
    }
}
