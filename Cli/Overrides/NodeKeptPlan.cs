using System.Globalization;

namespace Throttle.Cli.Overrides;

/// <summary>A stored plan beneath another override, as a node shows it.</summary>
internal sealed record NodeKeptPlan(string Plan, DateTimeOffset? Until = null)
{
    /// <summary><c>plan pro until 2026-01-01 00:00:00Z</c></summary>
    public override string ToString() =>
        Until is null ? $"plan {Plan}" : string.Create(CultureInfo.InvariantCulture, $"plan {Plan} until {Until:u}");
}
