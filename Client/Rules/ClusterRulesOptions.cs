namespace Throttle.Client.Rules;

/// <summary>How a process follows the rules of its cluster.</summary>
public sealed class ClusterRulesOptions
{
    /// <summary>The shortest <see cref="PollInterval"/>.</summary>
    public static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest <see cref="PollInterval"/>.</summary>
    public static readonly TimeSpan MaxPollInterval = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How often the rules are fetched while the long poll does not work: 10 ms to 1 minute, 1 second by default. Each interval varies by
    /// up to a quarter, so that the members of a cluster do not ask at the same time.
    /// </summary>
    public TimeSpan PollInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a starting host tries to fetch the rules before its start fails with a <see cref="TimeoutException"/>: above zero, 2 minutes by default.
    /// With <see cref="Timeout.InfiniteTimeSpan"/>, the host never gives up. An attempt that has begun may finish.
    /// </summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>The seed of the random variation. By default (null) each process has its own.</summary>
    public int? JitterSeed { get; set; }
}
