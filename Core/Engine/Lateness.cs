using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Tells whether a caller would go so long after its instant that it would bunch with the callers of later instants.</summary>
internal sealed class Lateness(MonotonicClock clock)
{
    private static readonly TimeSpan LeastTolerance = TimeSpan.FromMilliseconds(100);

    /// <summary>The time within which no caller is late. A test's clock jumps past many instants at once, which is no stall.</summary>
    public long LeastTicks { get; } = clock.Time switch
    {
        IRealTime => LeastTolerance.Ticks,
        var time when time == TimeProvider.System => Timeouts.OfStep(LeastTolerance).Ticks,
        _ => Ticks.Never,
    };

    /// <summary>Returns how long after its instant a caller may still go under a limit.</summary>
    public long ToleranceOf(LimiterSpec limit) => Math.Max(LeastTicks, LateTolerance.Of(limit.Quota));

    /// <summary>Returns the least tolerance of the rules that have timed a decision; <see cref="Ticks.Never"/> if there are none.</summary>
    public long ToleranceOf(Decision decision) =>
        decision.Rules.Where(IsTimed).Select(answer => ToleranceOf(answer.Rule.Limit)).DefaultIfEmpty(Ticks.Never).Min();

    /// <summary>Whether an answer has permits that hold only for their instant.</summary>
    public static bool IsTimed(RuleDecision answer) =>
        answer is { Rule.Mode: RuleMode.Enforce, Limiter.Grant.Permits: > 0 } && answer.Rule.Limit.Quota.WindowTicks > 0;

    /// <summary>Returns the calls of a request whose permits were for an instant that is long past.</summary>
    public List<int> FindOverdue(BucketRequests request, long dueAt)
    {
        var lateTicks = clock.Now - dueAt;
        var timed = request.Where(place => request.Calls[place].IsTimed && request.PermitsOf(place) > 0);
        return timed.FindAll(place => lateTicks > ToleranceOf(request.Calls[place].Rule.Limit));
    }
}
