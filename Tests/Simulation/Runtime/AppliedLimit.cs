using Throttle.Core.Limiters;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>A limit, and the time in which one silo applied it.</summary>
/// <param name="Limit">The limit.</param>
/// <param name="Version">The version of the rules that had the limit; 0 for a limit that comes with calls.</param>
/// <param name="From">The first instant, in ticks.</param>
/// <param name="To">The last instant, in ticks.</param>
internal sealed record AppliedLimit(LimiterSpec Limit, long Version, long From, long To);
