using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

/// <summary>A permit whose start gets no answer, as while the silo of its bucket has crashed.</summary>
public sealed class SlowStartTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromTicks(1);

    private readonly StallingTime _time = new();
    private readonly SilentSpacing _spacing = new();

    [Theory]
    [InlineData("1s", 100)]
    [InlineData("1m", 6000)]
    public async Task Start_WithoutAnAnswer_GoesBeforeItWouldBeLate(string window, int toleranceMs)
    {
        using var local = Local(LimitBy.SlidingLog("day", 9, "1d"), LimitBy.SlidingLog("rate", 1, window), LimitBy.Credits("paid", 9, 9));
        var starting = await StartAsync(local);

        Pass(TimeSpan.FromMilliseconds(toleranceMs) - Tick);
        Assert.False(starting.IsCompleted);
        Pass(Tick);

        Assert.Equal(PermitOutcome.Started, await starting.WaitAsync(Patience.OfTest));
    }

    [Theory]
    [InlineData(false, 99)]
    [InlineData(true, 60_000)]
    public async Task Start_AnsweredInTimeOrSpaced_HeedsTheAnswer(bool isSpaced, int afterMs)
    {
        using var local = Local(isSpaced ? LimitBy.Spacing("rate", "1s", 9) : LimitBy.SlidingLog("rate", 1, "1s"));
        var starting = await StartAsync(local);

        Pass(TimeSpan.FromMilliseconds(afterMs));
        _spacing.Answer.SetResult(new(PermitOutcome.Expired, TimeSpan.Zero, TimeSpan.Zero, null));

        Assert.Equal(PermitOutcome.Expired, await starting.WaitAsync(Patience.OfTest));
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public async Task StartFresh_NeitherSpacedNorDelayed_AsksNobody(bool isSpaced, bool isDelayed, bool startsAtOnce)
    {
        using var local = Local(isSpaced ? LimitBy.Spacing("rate", "1s", 9) : LimitBy.SlidingLog("rate", 1, "1s"));
        await local.AcquireAsync(new ThrottleRequest([], Cost: isDelayed ? 1 : 0));
        var decision = await local.ReserveAsync(new([], MaxWait: TimeSpan.FromMinutes(1)));
        var permit = new CallPermit(new SilentThrottle(local, _spacing), decision, _time);

        var starting = permit.StartFreshAsync(CancellationToken.None).AsTask();

        Assert.Equal((startsAtOnce, startsAtOnce), (starting.IsCompleted, permit.Outcome == PermitOutcome.Started));
    }

    private LocalThrottle Local(params Rule[] rules) => new(new LocalRules(rules), new() { TimeProvider = _time });

    private async Task<Task<PermitOutcome>> StartAsync(IThrottle local)
    {
        var permit = await new SilentThrottle(local, _spacing).PermitAsync(new ThrottleRequest([]), _time);
        return permit.StartAsync().AsTask();
    }

    private void Pass(TimeSpan duration)
    {
        _time.Pass(duration);
        _time.FireDue();
    }

    private sealed class SilentThrottle(IThrottle inner, ICallSpacing spacing) : DelegatingThrottle
    {
        public override ICallSpacing Spacing => spacing;

        protected override IThrottle Inner => inner;
    }

    private sealed class SilentSpacing : ICallSpacing
    {
        public TaskCompletionSource<StartDecision> Answer { get; } = new();

        public ValueTask<StartDecision> StartAsync(Decision decision, CancellationToken cancellationToken = default) => new(Answer.Task);

        public ValueTask<StartDecision> StartAsync(
            ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<bool> ReportStartedAsync(Decision decision, TimeSpan ago, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<bool> ReportStartedAsync(
            ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
