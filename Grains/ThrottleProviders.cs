namespace Throttle.Grains;

/// <summary>The names under which Throttle looks for Orleans providers.</summary>
public static class ThrottleProviders
{
    /// <summary>The grain storage for rules, persisted buckets and queued work. A silo without it does not start.</summary>
    public const string Storage = "throttle";

    /// <summary>An optional grain directory for Throttle's grains. Without it, they use Orleans' distributed directory.</summary>
    public const string GrainDirectory = "throttle";
}
