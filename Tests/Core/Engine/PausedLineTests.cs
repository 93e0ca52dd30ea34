using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>A pause begins while the only place is held, by a lease that lasts longer than the next caller waits.</summary>
public sealed class PausedLineTests : IAsyncLifetime
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private static readonly ThrottleRequest Call = new([]);

    private readonly VirtualTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private LocalThrottle _throttle = null!;

    public static TheoryData<string?, bool> IdsAndRates => new() { { null, false }, { "job", false }, { null, true }, { "job", true } };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _throttle.DisposeAsync();

    [Theory]
    [MemberData(nameof(IdsAndRates))]
    public async Task Acquire_MayOutwaitThePause_GoesAtItsEnd(string? id, bool hasRate)
    {
        var lease = await HoldAndPauseAsync(hasRate);
        var waiter = _throttle.AcquireAsync(new ThrottleRequest([], MaxWait: 2 * Pause) { Id = IdOf(id) }).AsTask();
        await _throttle.EndLeaseAsync(lease);
        Assert.False(waiter.IsCompleted);

        _time.Advance(Pause);

        Assert.True((await waiter.WaitAsync(Patience.OfTest)).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(IdsAndRates))]
    public async Task Acquire_WaitsLessThanThePause_IsRefusedAtOnce(string? id, bool hasRate)
    {
        await HoldAndPauseAsync(hasRate);

        var waiter = _throttle.AcquireAsync(new ThrottleRequest([], MaxWait: Pause / 2) { Id = IdOf(id) }).AsTask();

        Assert.False((await waiter.WaitAsync(Patience.OfTest)).IsAllowed);
    }

    [Fact]
    public async Task Acquire_SeveralWaitForARateWhenThePauseBegins_AllGoAfterIt()
    {
        _throttle = new([LimitBy.Concurrency("places", 1, "1h"), LimitBy.TokenBucket("rate", 1, "1/s")], new() { TimeProvider = _time });
        var held = await _throttle.AcquireAsync(Call);
        var waiters = Task.WhenAll(GoAsync(), GoAsync(), GoAsync());

        await _throttle.PauseAsync(Call, Pause);
        await _throttle.EndLeaseAsync(held.Lease!);

        await Eventually.IsTrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return waiters.IsCompleted;
            },
            "all callers are answered");
        Assert.All(await waiters, Assert.True);

        async Task<bool> GoAsync()
        {
            await using var lease = await _throttle.LeaseAsync(Call with { MaxWait = TimeSpan.FromMinutes(50) });
            return lease.IsAllowed;
        }
    }

    private static RequestId? IdOf(string? text) => text is null ? null : new(text);

    private async Task<string> HoldAndPauseAsync(bool hasRate)
    {
        Rule[] rates = hasRate ? [LimitBy.TokenBucket("rate", 5, "5/s")] : [];
        _throttle = new([LimitBy.Concurrency("places", 1, "1h"), .. rates], new() { TimeProvider = _time });
        var held = await _throttle.AcquireAsync(Call);
        await _throttle.PauseAsync(Call, Pause);
        return held.Lease!;
    }
}
