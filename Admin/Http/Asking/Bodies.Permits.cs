using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <content>Bodies about permits.</content>
internal static partial class Bodies
{
    /// <summary>The attributes of a request. The wrapper keeps the serializer from treating them as a list.</summary>
    /// <param name="Value">The attributes.</param>
    [JsonConverter(typeof(AttributesConverter))]
    public readonly record struct GivenAttributes(Attributes Value);

    /// <summary>Asks for permits.</summary>
    /// <param name="Attributes">The attributes of the request: up to 32 names of 1 to 100 characters. Numbers and booleans are converted to
    /// strings. Required unless rule and key are present.</param>
    /// <param name="Cost">The cost of the request. Each rule multiplies it by the rule's own cost. With 0, no permits are taken.</param>
    /// <param name="Wait">The longest time that the caller will wait: a duration such as 2s or 250ms, or a number of seconds; at most 1 hour.</param>
    /// <param name="Rule">The only rule to ask, whatever its conditions. Without it, all matching rules decide.</param>
    /// <param name="Key">The key of the rule's bucket, at most 1 KiB. It replaces the attributes that form the key. Allowed only with rule.</param>
    /// <param name="Peek">Whether to return the decision without taking permits.</param>
    /// <param name="Id">An id for the request: 1 to 200 characters, different for each request. If the request is sent again with the same id
    /// within 5 minutes, it gets the same permits and takes nothing more. Another cost or other attributes with the same id are an error.</param>
    public sealed record AcquireRequest(
        GivenAttributes? Attributes = null,
        [property: Range(0L, Limits.MaxPermits)][property: JsonConverter(typeof(WholeNumberConverter))] long Cost = 1,
        [property: JsonConverter(typeof(DurationConverter))] TimeSpan Wait = default,
        string? Rule = null,
        string? Key = null,
        bool Peek = false,
        string? Id = null);

    /// <summary>A decision.</summary>
    /// <param name="Allowed">Whether the request may proceed.</param>
    /// <param name="Matched">False if no rule matched; otherwise missing.</param>
    /// <param name="Reason">The reason of a block, <c>the key is paused</c> or <c>no rule matches</c>; otherwise missing.</param>
    /// <param name="Rule">The decisive rule: the one that refused, or else the one with the fewest remaining permits. Null if no enforced
    /// rule matched.</param>
    /// <param name="Key">The key of the decisive rule's bucket.</param>
    /// <param name="Limit">The most permits that the bucket can hold or grant.</param>
    /// <param name="Remaining">The remaining permits.</param>
    /// <param name="RetryAfter">Seconds until a retry would succeed if no other caller takes permits. 0 if the request is allowed, or if
    /// its cost is above the limit.</param>
    /// <param name="ResetAfter">Seconds until the bucket is full again.</param>
    /// <param name="Delay">Seconds to wait before the request may proceed. Its permits are already taken.</param>
    /// <param name="NeverFits">Whether the cost is above the limit, so that no retry can succeed.</param>
    /// <param name="At">The instant from which an allowed request may proceed, in seconds since 1970. Send it to /v1/return to give the
    /// permits back.</param>
    /// <param name="Lease">The lease that holds the permits, for /v1/renew and /v1/return.</param>
    /// <param name="Hold">The permits of a request with an id, to settle them at /v1/holds when the real cost is known.</param>
    /// <param name="ExpiresAt">The instant at which the lease or unused permits expire, in seconds since 1970.</param>
    /// <param name="Error">The reason why the decisive rule could not be asked. In this case its on-error decided.</param>
    /// <param name="Rules">The decision of each matching rule.</param>
    /// <param name="Repeated">True if an earlier request with the same id took the permits; otherwise missing.</param>
    /// <param name="OutcomeUnknown">True if a rule that gave no answer may have taken permits; otherwise missing.</param>
    /// <param name="Id">If the outcome is unknown: the id with which to repeat the request.</param>
    /// <param name="PaidBy">The rule that has paid because another one overflowed; otherwise missing.</param>
    /// <param name="RetryHint">Seconds until a retry makes sense, as a lease can come back early. Missing if it
    /// equals retryAfter.</param>
    /// <param name="Local">True if this server has counted for a bucket that could not be asked; otherwise missing.</param>
    public sealed record Answer(
        bool Allowed,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? Matched,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Reason,
        string? Rule,
        string? Key,
        long? Limit,
        long? Remaining,
        decimal RetryAfter,
        decimal? ResetAfter,
        decimal Delay,
        bool NeverFits,
        decimal At,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Lease,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Hold,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] decimal? ExpiresAt,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Error,
        IReadOnlyList<RuleAnswer> Rules,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? Repeated = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? OutcomeUnknown = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Id = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? PaidBy = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] decimal? RetryHint = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? Local = null);

    /// <summary>The decision of one rule.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The key of the rule's bucket.</param>
    /// <param name="Mode">The rule's mode, which decides whether it refuses requests.</param>
    /// <param name="Override">The key or the pattern of the override that gave the key its limit.</param>
    /// <param name="Allowed">Whether the rule allows the request.</param>
    /// <param name="Limit">The most permits that the bucket can hold or grant.</param>
    /// <param name="Remaining">The remaining permits.</param>
    /// <param name="RetryAfter">Seconds until a retry would succeed.</param>
    /// <param name="ResetAfter">Seconds until the bucket is full again.</param>
    /// <param name="Delay">Seconds to wait before the request may proceed.</param>
    /// <param name="NeverFits">Whether the cost is above the limit.</param>
    /// <param name="Lease">The lease that holds the permits.</param>
    /// <param name="Error">The reason why the rule could not be asked.</param>
    /// <param name="PaidBy">The rule that has paid because this one overflowed; otherwise missing.</param>
    /// <param name="Local">True if this server has counted for the bucket, by on-error: local; otherwise missing.</param>
    public sealed record RuleAnswer(
        string Rule,
        string Key,
        [property: JsonConverter(typeof(ModeConverter))] RuleMode Mode,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Override,
        bool Allowed,
        long? Limit,
        long? Remaining,
        decimal RetryAfter,
        decimal? ResetAfter,
        decimal Delay,
        bool NeverFits,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Lease,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Error,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? PaidBy = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? Local = null);

    /// <summary>The answer to a faulty request in a batch.</summary>
    /// <param name="Error">The fault of the request.</param>
    public sealed record FaultyAnswer(ApiProblem Error);

    /// <summary>Gives permits back, either by their lease or by the original request.</summary>
    /// <param name="Attributes">The attributes of the original request. Not allowed with lease.</param>
    /// <param name="Cost">The cost of the original request; 1 by default.</param>
    /// <param name="At">The field at of the original answer, in seconds since 1970 or as ISO 8601; now by default.</param>
    /// <param name="Lease">The field lease of the original answer, without any other field.</param>
    /// <param name="Rule">The only rule that gets its permits back, whatever its conditions. Without it, all matching rules do.</param>
    /// <param name="Key">The key of the rule's bucket, at most 1 KiB. It replaces the attributes. Allowed only with rule.</param>
    /// <param name="Reason">The reason, for the audit log. The log lists every call that has one.</param>
    /// <param name="Id">An id for the refund, 1 to 200 characters. A refund with the same id counts only once.</param>
    /// <param name="PaidBy">The field paidBy of the original answer, or its field rule if it had none. It tells the payer of a request
    /// that may have overflowed, when no bucket knows the request.</param>
    public sealed record ReturnRequest(
        GivenAttributes? Attributes = null,
        [property: Range(0L, Limits.MaxPermits)][property: JsonConverter(typeof(WholeNumberConverter))] long? Cost = null,
        [property: JsonConverter(typeof(InstantConverter))] DateTimeOffset? At = null,
        string? Lease = null,
        string? Rule = null,
        string? Key = null,
        string? Reason = null,
        string? Id = null,
        string? PaidBy = null);

    /// <summary>The result of giving permits back.</summary>
    /// <param name="Returned">Whether the lease was still held, or whether a rule took the permits back.</param>
    /// <param name="Rules">The current state of each bucket; missing for a lease.</param>
    public sealed record ReturnAnswer(
        bool Returned, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IEnumerable<Bucket>? Rules = null)
    {
        /// <summary>True if a rule has counted the request locally. Its state is then that of this server's own count.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool Local { get; init; }
    }

    /// <summary>Extends a lease.</summary>
    /// <param name="Lease">The lease from an allowed answer.</param>
    public sealed record RenewRequest(string Lease);

    /// <summary>A renewed lease.</summary>
    /// <param name="Held">Always true.</param>
    /// <param name="ExpiresAt">The new end of the lease, in seconds since 1970.</param>
    public sealed record RenewAnswer(bool Held, decimal ExpiresAt);

    /// <summary>Pauses the buckets of a request.</summary>
    /// <param name="Duration">The length of the pause: a number of seconds, or a duration such as 30s. More than 1 hour counts as 1 hour, and 0
    /// only reads the present pause.</param>
    /// <param name="Attributes">The attributes of the request. Required unless rule is present.</param>
    /// <param name="Rule">The only rule to pause, whatever its conditions.</param>
    /// <param name="Key">The key of the rule's bucket, at most 1 KiB. It replaces the attributes. Allowed only with rule.</param>
    public sealed record PauseRequest(
        [property: JsonConverter(typeof(DurationConverter))] TimeSpan Duration,
        GivenAttributes? Attributes = null,
        string? Rule = null,
        string? Key = null);

    /// <summary>The pause of a request's buckets.</summary>
    /// <param name="Paused">Whether any bucket is paused. False if no enforced rule has a bucket for the request.</param>
    /// <param name="RetryAfter">Seconds until the last pause ends.</param>
    /// <param name="Rules">The buckets.</param>
    public sealed record PauseAnswer(bool Paused, decimal RetryAfter, IEnumerable<PausedBucket> Rules);

    /// <summary>The pause of one bucket.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The key of the rule's bucket.</param>
    /// <param name="RetryAfter">Seconds until the pause ends; 0 if there is none.</param>
    public sealed record PausedBucket(string Rule, string Key, decimal RetryAfter);

    /// <summary>Asks whether a granted call may run now.</summary>
    /// <param name="Attributes">The attributes of the original request.</param>
    /// <param name="At">The field at of the original answer, in seconds since 1970 or as ISO 8601.</param>
    /// <param name="Rule">The rule that the original request named, if any.</param>
    /// <param name="Key">The key that the original request named, if any.</param>
    [OwnIdempotency]
    public sealed record StartRequest(
        GivenAttributes Attributes,
        [property: JsonConverter(typeof(InstantConverter))] DateTimeOffset At,
        string? Rule = null,
        string? Key = null);

    /// <summary>Tells whether a granted call may run now.</summary>
    /// <param name="Outcome">started: make the call now; wait: ask again later; expired: too late or paused, do not make the call;
    /// unavailable: the rule could not be asked.</param>
    /// <param name="Within">The time in seconds, counted from this request, within which the call must run; missing if no rule spaces the
    /// calls.</param>
    /// <param name="Wait">Seconds until the next request makes sense; 0 unless the outcome is wait.</param>
    /// <param name="Error">The reason why a rule could not be asked. In this case its on-error decided.</param>
    public sealed record StartAnswer(
        string Outcome,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] decimal? Within,
        decimal Wait,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Error);

    /// <summary>Reports when a started call ran.</summary>
    /// <param name="Attributes">The attributes of the original request.</param>
    /// <param name="At">The field at of the original answer, in seconds since 1970 or as ISO 8601.</param>
    /// <param name="Ago">The time since the call ran: a number of seconds, or a duration such as 12ms; at most 400 days.</param>
    /// <param name="Rule">The rule that the original request named, if any.</param>
    /// <param name="Key">The key that the original request named, if any.</param>
    public sealed record ReportStartedRequest(
        GivenAttributes Attributes,
        [property: JsonConverter(typeof(InstantConverter))] DateTimeOffset At,
        [property: JsonConverter(typeof(DurationConverter))] TimeSpan Ago,
        string? Rule = null,
        string? Key = null);

    /// <summary>The result of the report.</summary>
    /// <param name="Useful">Whether any rule used the report.</param>
    public sealed record ReportStartedAnswer(bool Useful);
}
