namespace Throttle.Server.Envoy;

/// <summary>The result for one descriptor.</summary>
/// <param name="Limit">The applied limit; null for none.</param>
/// <param name="IsOver">Whether the descriptor is over its limit.</param>
/// <param name="Remaining">The remaining hits; the largest possible number if there is no limit.</param>
/// <param name="ResetSeconds">Whole seconds until the end of the window, rounded up; 0 if there is no limit, null for never.</param>
internal readonly record struct EnvoyStatus(EnvoyLimit? Limit, bool IsOver, uint Remaining, long? ResetSeconds)
{
    /// <summary>The result if no limit applies.</summary>
    public static EnvoyStatus NoLimit { get; }

    /// <summary>The result if an unlimited limit applies.</summary>
    public static EnvoyStatus Unlimited { get; } = new(null, false, uint.MaxValue, 0);
}
