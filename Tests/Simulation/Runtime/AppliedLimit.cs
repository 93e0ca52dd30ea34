using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>A limit, and the time in which one silo applied it.</summary>
/// <param name="Limit">The limit.</param>
/// <param name="Version">The version of the rules that had the limit; 0 for a limit that comes with calls.</param>
/// <param name="From">The first instant, in ticks.</param>
/// <param name="To">The last instant, in ticks.</param>
internal sealed record AppliedLimit(LimiterSpec Limit, long Version, long From, long To)
{
    /// <summary>The silo; null for a limit that comes with calls.</summary>
    public Silo? Silo { get; init; }

    /// <summary>The delivery settings that the rule had in that time.</summary>
    public Delivery Deliver { get; init; } = Delivery.Default;
}
