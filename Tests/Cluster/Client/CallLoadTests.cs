using Throttle.Client.Buckets;
using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Client;

/// <summary>Calls to buckets that cannot answer all of them in time.</summary>
public sealed class CallLoadTests
{
    private const int MostAlways = 100;
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(500);
    private readonly VirtualTimeProvider _time = new(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    [Fact]
    public void TryBegin_AfterAPause_KeepsTheCallersThatItHadButLetsNoBacklogGrow()
    {
        var load = new CallLoad(_time, Longest);
        var calls = Begin(load, 1500);
        _time.Advance(3 * Longest);

        Assert.All(calls, call => load.End(call, isAnswered: true));

        Assert.Equal(1500 + MostAlways, Enumerable.Range(0, 2000).Count(call => load.TryBegin(out _)));
    }

    [Fact]
    public void TryBegin_AnswersStayVeryLate_RefusesUntilTheyAreInTime()
    {
        var load = new CallLoad(_time, Longest);
        var calls = Begin(load, MostAlways + 2);

        _time.Advance((2 * Longest) + TimeSpan.FromTicks(1));
        load.End(calls[0], isAnswered: true);
        _time.Advance((2 * Longest) + TimeSpan.FromTicks(1));
        Assert.False(load.TryBegin(out _));

        // Only as many calls as are always allowed are under way, so the next one finds out whether the buckets have caught up.
        load.End(calls[1], isAnswered: true);
        load.End(calls[2], isAnswered: true);
        Assert.True(load.TryBegin(out var next));
        Assert.False(load.TryBegin(out _));
        load.End(next, isAnswered: true);
        Assert.Equal(10, Begin(load, 10).Length);
    }

    [Theory]
    [InlineData(0, MostAlways)]
    [InlineData(1, 5000)]
    public void TryBegin_AfterLateAnswersAndSilence_ForgetsTheOverload(long offsetTicks, int begun)
    {
        var load = new CallLoad(_time, Longest);
        var call = Begin(load, 1)[0];
        _time.Advance(3 * Longest);
        load.End(call, isAnswered: true);

        _time.Advance((4 * Longest) + TimeSpan.FromTicks(offsetTicks));

        Assert.Equal(begun, Enumerable.Range(0, 5000).Count(each => load.TryBegin(out _)));
    }

    [Fact]
    public void TryBegin_BurstIsAnsweredInTime_RefusesNothing()
    {
        var load = new CallLoad(_time, Longest);
        var calls = Begin(load, 10_000);

        _time.Advance(Longest);
        load.End(calls[0], isAnswered: true);

        Assert.True(load.TryBegin(out _));
    }

    [Fact]
    public void TryBegin_LostSiloDoesNotAnswer_OthersAreStillAsked()
    {
        var load = new CallLoad(_time, Longest);
        var lost = Begin(load, 1000);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.All(lost[..500], call => load.End(call, isAnswered: false));

        Assert.True(load.TryBegin(out _));
    }

    private static long[] Begin(CallLoad load, int calls) =>
    [
        .. Enumerable.Range(0, calls).Select(_ =>
        {
            Assert.True(load.TryBegin(out var startedAt));
            return startedAt;
        }),
    ];
}
