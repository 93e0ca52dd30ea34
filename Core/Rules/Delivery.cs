using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>How the work in a queue is delivered.</summary>
/// <remarks>If all attempts fail, the work has failed permanently. The time between attempts doubles, up to an hour.</remarks>
public sealed record Delivery
{
    /// <summary>The largest value of <see cref="Attempts"/>.</summary>
    public const int MaxAttempts = 100;

    /// <summary>The longest <see cref="Url"/>, in characters.</summary>
    public const int MaxUrlLength = 2_048;

    /// <summary>The shortest <see cref="TimeoutTicks"/>: 10 ms.</summary>
    public const long MinTimeoutTicks = 10 * TimeSpan.TicksPerMillisecond;

    /// <summary>The longest <see cref="TimeoutTicks"/>: 10 minutes.</summary>
    public const long MaxTimeoutTicks = 10 * TimeSpan.TicksPerMinute;

    /// <summary>The shortest <see cref="BackoffTicks"/>: 1 ms.</summary>
    public const long MinBackoffTicks = TimeSpan.TicksPerMillisecond;

    /// <summary>The longest <see cref="BackoffTicks"/>: 1 hour.</summary>
    public const long MaxBackoffTicks = TimeSpan.TicksPerHour;

    /// <summary>The largest value of <see cref="Concurrency"/>.</summary>
    public const int MaxConcurrency = 1_000;

    /// <summary>The settings of rules that do not configure delivery.</summary>
    public static Delivery Default { get; } = new();

    /// <summary>The URL to which work is posted: absolute, http or https. Null when a processor in the host does the work.</summary>
    public string? Url { get; init; }

    /// <summary>The maximum duration of one attempt, in ticks.</summary>
    public long TimeoutTicks { get; init; } = 10 * TimeSpan.TicksPerSecond;

    /// <summary>The number of attempts, including the first one; 1 to <see cref="MaxAttempts"/>.</summary>
    public int Attempts { get; init; } = 5;

    /// <summary>The time before the second attempt, in ticks. A random variation of up to a half is added or subtracted.</summary>
    public long BackoffTicks { get; init; } = TimeSpan.TicksPerSecond;

    /// <summary>The same as <see cref="TimeoutTicks"/>: 10 ms to 10 minutes, 10 s by default.</summary>
    public TimeSpan Timeout { get => new(TimeoutTicks); init => TimeoutTicks = value.Ticks; }

    /// <summary>The same as <see cref="BackoffTicks"/>: 1 ms to 1 hour, 1 s by default.</summary>
    public TimeSpan Backoff { get => new(BackoffTicks); init => BackoffTicks = value.Ticks; }

    /// <summary>
    /// The most deliveries of one key that are under way at a time: 1 to <see cref="MaxConcurrency"/>, 1 by default. With more than 1,
    /// other items pass an item that waits for a retry.
    /// </summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>Whether the queues accept work, and deliver none.</summary>
    public bool Paused { get; init; }

    /// <summary>How long a dead letter is kept: 1 minute to 400 days, 14 days by default. The newest 100 of a key stay longer.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromDays(14);

    /// <summary>
    /// The id of another rule that each attempt must pass, or null. That rule gets the key attributes of the queue. A refusal delays the
    /// item, and costs no attempt.
    /// </summary>
    public string? CountsAgainst { get; init; }

    /// <summary>Describes the delivery as a field of a rule.</summary>
    internal static GroupKind<Delivery> Kind { get; } = new(
        new(
            new(),
            new Field<Delivery, string?>("url", new TextKind("url", "https://example.com/hook", UrlFault), d => d.Url, (d, v) => d with { Url = v }, "Where work is posted; without it, a processor of the host's does it."),
            new Field<Delivery, long>("timeout", new DurationKind(MinTimeoutTicks, MaxTimeoutTicks), d => d.TimeoutTicks, (d, v) => d with { TimeoutTicks = v }, "How long one attempt may take."),
            new Field<Delivery, long>(
                "attempts",
                new NumberKind(1, MaxAttempts),
                d => d.Attempts,
                (d, v) => d with { Attempts = (int)Math.Clamp(v, int.MinValue, int.MaxValue) },
                "How often delivery is tried, the first time included."),
            new Field<Delivery, long>(
                "backoff",
                new DurationKind(MinBackoffTicks, MaxBackoffTicks),
                d => d.BackoffTicks,
                (d, v) => d with { BackoffTicks = v },
                "The time before the second attempt; it doubles, up to an hour."),
            new Field<Delivery, long>(
                "concurrency",
                new NumberKind(1, MaxConcurrency),
                d => d.Concurrency,
                (d, v) => d with { Concurrency = (int)Math.Clamp(v, int.MinValue, int.MaxValue) },
                "The most deliveries of one key that are under way at a time.")
            {
                IsExtension = true,
            },
            new Field<Delivery, bool>(
                "paused", Kinds.Flag, d => d.Paused, (d, v) => d with { Paused = v }, "Whether the queues accept work, and deliver none.")
            {
                IsExtension = true,
            },
            new Field<Delivery, long>(
                "retention",
                new DurationKind(TimeSpan.TicksPerMinute, Limits.MaxPeriodTicks),
                d => d.Retention.Ticks,
                (d, v) => d with { Retention = new(v) },
                "How long a dead letter is kept. The newest 100 of a key stay longer.")
            {
                IsExtension = true,
            },
            new Field<Delivery, string?>(
                "counts-against",
                new TextKind("id", "all-mail", id => RuleFields.IdFaultOf(id)),
                d => d.CountsAgainst,
                (d, v) => d with { CountsAgainst = v },
                "Another rule that each attempt must pass. A refusal delays the item.")
            {
                IsExtension = true,
            }),
        new(),
        "with url, timeout, attempts, backoff, concurrency, paused, retention and counts-against");

    private static string? UrlFault(string url)
    {
        if (url.Length is 0 or > MaxUrlLength)
        {
            return $"has {url.Length} characters; use 1 to {MaxUrlLength}";
        }

        // Uri would silently drop some of these characters, and encode others.
        if (url.Any(c => char.IsControl(c) || char.IsWhiteSpace(c)))
        {
            return $"is '{ShownText.Of(url)}', which holds blanks or control characters; write them as %20 and the like, or leave them out";
        }

        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || (uri.Scheme != Uri.UriSchemeHttp && uri.Scheme != Uri.UriSchemeHttps))
        {
            return UrlPlaceholders.FindBraced(url) is { } placeholder
                ? $"has '{ShownText.Of(placeholder)}', but Throttle fills in no placeholders; {UrlPlaceholders.Advice}"
                : $"is '{ShownText.Of(url)}'; use an absolute one that begins with http:// or https://";
        }

        return uri.UserInfo.Length > 0
            ? "holds a user name or a password, which everybody sees who may see the rules; leave them out"
            : null;
    }
}
