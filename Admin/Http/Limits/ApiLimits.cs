namespace Throttle.Server.Http;

/// <summary>The limits of one HTTP request, all inclusive. Each limit has its own error.</summary>
public static class ApiLimits
{
    /// <summary>The most bytes in a request's body: 1 MiB. Rules have a separate limit.</summary>
    public const int MaxBodyBytes = 1024 * 1024;

    /// <summary>The most bytes in a body with rules: 16 MiB.</summary>
    public const int MaxRulesBodyBytes = 16 * 1024 * 1024;

    /// <summary>The most requests in one batch.</summary>
    public const int MaxBatch = 1_000;

    /// <summary>The most comparisons for one batch: its requests times <see cref="Core.Rules.RuleSet.CommonRules"/>.</summary>
    public const int MaxComparisons = 2_000_000;

    /// <summary>The most attributes of one request.</summary>
    public const int MaxAttributes = 32;

    /// <summary>The most characters in an attribute's name, which needs at least one.</summary>
    public const int MaxNameLength = 100;

    /// <summary>The most UTF-8 bytes in an attribute's value: 8 KiB.</summary>
    public const int MaxValueBytes = 8 * 1024;

    /// <summary>The most UTF-8 bytes in a bucket's key: 1 KiB.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>
    /// The longest <c>wait</c>: 1 hour. A node keeps each reservation in memory until it is due, so this limit also limits its memory.
    /// </summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);
}
