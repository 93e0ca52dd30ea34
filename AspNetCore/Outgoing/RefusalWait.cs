using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Throttle.AspNetCore.Answers;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>Reads from a refusal how long the API wants no further calls.</summary>
/// <remarks>
/// In this order: of a gRPC answer <c>google.rpc.RetryInfo</c> in <c>grpc-status-details-bin</c>, and <c>grpc-retry-pushback-ms</c>;
/// <c>retry-after-ms</c> and <c>Retry-After</c>; <c>RateLimit</c>, the newer form <c>"x";r=0;t=60</c> and the older <c>limit=10, remaining=0, reset=60</c>;
/// <c>RateLimit-Reset</c>, <c>X-RateLimit-Reset</c> and the like fields of vendors. A field that cannot be read is ignored, and so is a limit that has
/// something left, unless it counts tokens and nothing else explains a 429.
/// An instant is compared with the answer's <c>Date</c>, because the API's clock may differ. Parts of a second are rounded up, except
/// in fields that count milliseconds; a number that is too large is the longest time there is.
/// </remarks>
public static partial class RefusalWait
{
    /// <summary>A number of seconds from here on is an instant since 1970: as a duration it would be 31 years.</summary>
    private const decimal FirstUnixTime = 1_000_000_000;

    /// <summary>Anthropic's status for an overloaded API.</summary>
    private const HttpStatusCode Overloaded = (HttpStatusCode)529;

    /// <summary>From here on an instant is in milliseconds.</summary>
    private const decimal FirstUnixMilliseconds = 100_000_000_000;

    /// <summary>From here on a number is no instant in milliseconds either.</summary>
    private const decimal FirstUnixMicroseconds = FirstUnixMilliseconds * 1000;

    /// <summary>
    /// The fields that tell what is left of a limit, and when it resets. The limits of a group apply together, and the first group with a time counts.
    /// </summary>
    private static readonly (string Remaining, string Reset)[][] Resets =
    [
        [("RateLimit-Remaining", "RateLimit-Reset")],
        [("X-RateLimit-Remaining", "X-RateLimit-Reset-After")],
        [("X-RateLimit-Remaining", "X-RateLimit-Reset")],
        [("X-Rate-Limit-Remaining", "X-Rate-Limit-Reset")],
        [.. from unit in new[] { "requests", "tokens" } select ($"x-ratelimit-remaining-{unit}", $"x-ratelimit-reset-{unit}")],
        [
            .. from unit in new[] { "requests", "tokens", "input-tokens", "output-tokens" }
            select ($"anthropic-ratelimit-{unit}-remaining", $"anthropic-ratelimit-{unit}-reset"),
        ],
    ];

    /// <summary>How long to wait; null where the answer does not say.</summary>
    public static TimeSpan? Of(HttpResponseMessage answer, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(answer);
        ArgumentNullException.ThrowIfNull(time);
        return OfRefusal(answer, time, refusals: null);
    }

    /// <summary>
    /// The status of a gRPC call that was answered without a message; null for all else. A status that comes after messages, in the
    /// trailers, is not known when the answer begins.
    /// </summary>
    public static int? GrpcStatusOf(HttpResponseMessage answer) =>
        answer.StatusCode == HttpStatusCode.OK
        && GrpcAnswer.IsCall(answer.Content.Headers.ContentType?.MediaType)
        && answer.Headers.NonValidated.TryGetValues(GrpcAnswer.StatusField, out var values)
        && int.TryParse(values.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var status)
            ? status
            : null;

    /// <summary>Whether an answer says that the API is at its rate limit. Only a 429 can say so without naming a time.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="time">The clock.</param>
    /// <param name="refusals">The refusals in a row before this answer; see <see cref="ProbeDelay"/>. Null not to probe.</param>
    /// <param name="wait">The time until the next call; null if the answer names none.</param>
    internal static bool IsRateLimit(HttpResponseMessage answer, TimeProvider time, int? refusals, out TimeSpan? wait)
    {
        // A gRPC status needs a time, because RESOURCE_EXHAUSTED is also the answer to a message that is too long.
        wait = answer.StatusCode switch
        {
            HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable or Overloaded => OfRefusal(answer, time, refusals),
            HttpStatusCode.Forbidden => OfRetryAfter(answer, time) ?? OfSpentLimit(answer, time, refusals),
            _ when GrpcStatusOf(answer) is GrpcAnswer.ResourceExhausted or GrpcAnswer.Unavailable => OfRefusal(answer, time, refusals),
            _ => null,
        };
        return wait is not null || answer.StatusCode == HttpStatusCode.TooManyRequests;
    }

    /// <summary>Reads only the fields that ask for a wait.</summary>
    internal static TimeSpan? OfRetryAfter(HttpResponseMessage answer, TimeProvider time) =>
        Longest(answer.Headers, "retry-after-ms", MillisecondsOf)
        ?? Longest(answer.Headers, "x-ms-retry-after-ms", MillisecondsOf)
        ?? Longest(answer.Headers, "Retry-After", value => RetryAfterOf(value, NowOf(answer.Headers, time)));

    /// <summary>Reads the reset time of a limit of which the answer says that nothing is left; null if there is none.</summary>
    internal static TimeSpan? OfSpentLimit(HttpResponseMessage answer, TimeProvider time, int? refusals) =>
        OfLimits(answer.Headers, time, refusals, remaining => remaining == 0);

    private static TimeSpan? OfRefusal(HttpResponseMessage answer, TimeProvider time, int? refusals) =>
        (GrpcStatusOf(answer) is null ? null : GrpcWaitOf(answer.Headers))
        ?? OfRetryAfter(answer, time)
        ?? OfLimits(answer.Headers, time, refusals, remaining => remaining is null or 0)
        ?? OfTooFewTokens(answer, time, refusals);

    private static TimeSpan? OfLimits(HttpResponseHeaders headers, TimeProvider time, int? refusals, Func<decimal?, bool> isSpent)
    {
        var now = NowOf(headers, time);
        return Longest(headers, "RateLimit", RateLimitOf) ?? Resets.Select(group => group.Max(WaitOf)).FirstOrDefault(wait => wait is not null);

        TimeSpan? WaitOf((string Remaining, string Reset) limit) =>
            isSpent(headers.NonValidated.TryGetValues(limit.Remaining, out var values) ? values.Max(SecondsOf) : null)
                ? OfResetField(headers, limit.Reset, now, refusals)
                : null;
    }

    /// <summary>A call can need more tokens than are left. The reset refills all of them, so the call may fit much earlier.</summary>
    private static TimeSpan? OfTooFewTokens(HttpResponseMessage answer, TimeProvider time, int? refusals)
    {
        var now = NowOf(answer.Headers, time);
        var wait = Resets.SelectMany(group => group)
            .Where(limit => limit.Reset.Contains("tokens", StringComparison.Ordinal))
            .Max(limit => OfResetField(answer.Headers, limit.Reset, now, refusals));

        // A limit that is nearly full does not explain the refusal.
        if (answer.StatusCode != HttpStatusCode.TooManyRequests || wait < TimeSpan.FromSeconds(1))
        {
            return null;
        }

        return wait > ProbeDelay.Longest ? ProbeDelay.Longest : wait;
    }

    /// <summary>Reads a reset. Without a count of refusals, a number of uncertain unit is taken for seconds.</summary>
    private static TimeSpan? OfResetField(HttpResponseHeaders headers, string name, DateTimeOffset now, int? refusals)
    {
        var countsSeconds = name is "RateLimit-Reset" or "X-RateLimit-Reset-After";
        return Longest(headers, name, value =>
        {
            var wait = ResetOf(value, now) ?? WrittenResetOf(value.Trim(), now);
            var isUncertain = !countsSeconds && SecondsOf(value) is < FirstUnixTime or >= FirstUnixMicroseconds;
            return isUncertain && refusals is { } count ? ProbeDelay.OfUncertainUnit(wait!.Value, count) : wait;
        });
    }

    /// <summary>Returns the present by the API's clock. A cache keeps the date of an answer, and tells its age.</summary>
    private static DateTimeOffset NowOf(HttpResponseHeaders headers, TimeProvider time) => headers.Date is { } date
        ? Ticks.ToInstant(Math.Min(Ticks.MaxInstant, date.UtcTicks + (headers.Age?.Ticks ?? 0)))
        : time.GetUtcNow();

    private static TimeSpan? GrpcWaitOf(HttpResponseHeaders headers) =>
        Longest(headers, GrpcAnswer.DetailsField, values => values.Split(',').Max(GrpcDetails.ReadRetryDelay))
        ?? Longest(headers, GrpcAnswer.PushbackField, MillisecondsOf);

    private static TimeSpan? MillisecondsOf(string value) => SecondsOf(value) is { } milliseconds ? Milliseconds(milliseconds) : null;

    private static TimeSpan? Longest(HttpResponseHeaders headers, string name, Func<string, TimeSpan?> read) =>
        headers.NonValidated.TryGetValues(name, out var values) ? values.Max(read) : null;

    private static TimeSpan? RetryAfterOf(string value, DateTimeOffset now) => ResetOf(value, now)
        ?? WrittenResetOf(value.Trim(), now)
        ?? (RetryConditionHeaderValue.TryParse(LeapSecond.Fold(value, out var fraction), out var field) && field.Date is { } date
            ? AtLeastZero(date - now + fraction)
            : null);

    private static TimeSpan? ResetOf(string value, DateTimeOffset now) => SecondsOf(value) switch
    {
        null => null,
        < FirstUnixTime and var seconds => Duration(seconds),
        < FirstUnixMilliseconds and var instant => Duration(instant - Ticks.ToUnixSeconds(now.UtcTicks)),
        var instant => Duration((instant.Value / 1000) - Ticks.ToUnixSeconds(now.UtcTicks)),
    };

    /// <summary>Reads a duration such as <c>6m0s</c>, or an instant such as <c>2026-01-01T12:00:00Z</c>.</summary>
    private static TimeSpan? WrittenResetOf(string value, DateTimeOffset now)
    {
        if (InstantText.TryParse(value, DateTimeStyles.AssumeUniversal, out var instant)
            || DateTimeOffset.TryParseExact(value, "r", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out instant))
        {
            return AtLeastZero(instant - now);
        }

        long total = 0;
        foreach (var part in AfterUnit().Split(value))
        {
            if (!Durations.TryParse(part, out var ticks, out _))
            {
                return null;
            }

            total = Ticks.Add(total, ticks);
        }

        return Ticks.ToTimeSpan(total);
    }

    [GeneratedRegex("(?<=[a-z])(?=[0-9])", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex AfterUnit();

    /// <summary>The longest wait of the members that have nothing left.</summary>
    private static TimeSpan? RateLimitOf(string value)
    {
        TimeSpan? longest = null;
        decimal? remaining = null;
        decimal? reset = null;
        foreach (var (part, startsMember) in PartsOf(value))
        {
            if (startsMember && !IsOlder(part))
            {
                (remaining, reset) = (null, null);
            }

            var equals = part.IndexOf('=', StringComparison.Ordinal);
            var number = equals < 0 ? null : SecondsOf(part[(equals + 1)..]);
            switch (equals < 0 ? "" : part[..equals].TrimEnd())
            {
                case "r" or "remaining":
                    remaining = number;
                    break;
                case "t" or "reset":
                    reset = number;
                    break;
                default:
                    break;
            }

            if (remaining == 0 && reset is { } seconds && Duration(seconds) is var wait && (longest is null || wait > longest))
            {
                longest = wait;
            }
        }

        return longest;
    }

    /// <summary>Whether a member has the older form, in which several members describe one limit.</summary>
    private static bool IsOlder(string part) => part.StartsWith("remaining", StringComparison.Ordinal) || part.StartsWith("reset", StringComparison.Ordinal);

    /// <summary>The parts of a list of members with parameters, apart at commas and semicolons outside of quotes.</summary>
    private static IEnumerable<(string Part, bool StartsMember)> PartsOf(string value)
    {
        var (start, isQuoted, startsMember) = (0, false, true);
        for (var i = 0; i <= value.Length; i++)
        {
            if (i < value.Length && isQuoted && value[i] == '\\')
            {
                i++;
            }
            else if (i < value.Length && value[i] == '"')
            {
                isQuoted = !isQuoted;
            }
            else if (i == value.Length || (!isQuoted && value[i] is ',' or ';'))
            {
                yield return (value[start..i].Trim(), startsMember);
                startsMember = i < value.Length && value[i] == ',';
                start = i + 1;
            }
        }
    }

    /// <summary>A number of zero or more, perhaps with parts; one with more digits than a decimal has is the largest.</summary>
    private static decimal? SecondsOf(string text)
    {
        // A proxy joins repeated fields. APIs with several windows list the shortest first.
        var number = text.Split(", ", 2)[0].AsSpan().Trim();
        if (number.IsEmpty || !char.IsAsciiDigit(number[0]) || number.ContainsAnyExcept("0123456789.") || number.Count('.') > 1)
        {
            return null;
        }

        return decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds) ? seconds : decimal.MaxValue;
    }

    private static TimeSpan Duration(decimal seconds) =>
        seconds <= 0 ? TimeSpan.Zero
        : decimal.Ceiling(Math.Min(seconds, long.MaxValue)) is var whole && whole >= TimeSpan.MaxValue.Ticks / Ticks.PerSecond ? TimeSpan.MaxValue
        : TimeSpan.FromTicks((long)whole * Ticks.PerSecond);

    private static TimeSpan Milliseconds(decimal milliseconds) =>
        milliseconds >= TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond ? TimeSpan.MaxValue
        : TimeSpan.FromTicks((long)decimal.Ceiling(milliseconds * TimeSpan.TicksPerMillisecond));

    private static TimeSpan AtLeastZero(TimeSpan wait) => wait < TimeSpan.Zero ? TimeSpan.Zero : wait;
}
