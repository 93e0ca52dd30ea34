using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>The in-process engine on a virtual clock.</summary>
public sealed class LocalHarness : EngineHarness
{
    private readonly VirtualTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly LocalThrottle _throttle;

    /// <summary>An engine with these rules.</summary>
    public LocalHarness(IEnumerable<Rule> rules, long maxBuckets = 1_000_000, RegionCounts? regionCounts = null)
    {
        Rules = new LocalRules(rules);
        _throttle = new(Rules, new LocalThrottleOptions { TimeProvider = _time, MaxBuckets = maxBuckets, RegionCounts = regionCounts });
    }

    public override IThrottle Throttle => _throttle;

    public LocalThrottle Local => _throttle;

    public override IRules Rules { get; }

    public override DateTimeOffset Now => _time.GetUtcNow();

    public int TimerCount => _time.TimerCount;

    public override Task AdvanceAsync(TimeSpan duration)
    {
        _time.Advance(duration);
        return Task.CompletedTask;
    }

    public override Task SettleWaitersAsync(int callers, TimeSpan delay) =>
        Eventually.IsTrueAsync(() => _time.CountTimersAt(Now + delay) >= callers, $"{callers} callers wait for {delay}");

    public override ValueTask DisposeAsync() => _throttle.DisposeAsync();
}
