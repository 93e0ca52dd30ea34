using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <content>Bodies about buckets.</content>
internal static partial class Bodies
{
    /// <summary>A bucket.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The bucket's key; empty for a rule without key attributes.</param>
    /// <param name="Mode">The rule's mode, which decides whether it refuses requests.</param>
    /// <param name="Algorithm">The algorithm of the key's limit.</param>
    /// <param name="Limit">The most permits that the bucket can hold or grant.</param>
    /// <param name="Remaining">The remaining permits.</param>
    /// <param name="ResetAfter">Seconds until the bucket is full again; null if it never refills by itself.</param>
    /// <param name="Factor">The factor of an adaptive leak rate; missing for other buckets.</param>
    /// <param name="Error">The reason why the bucket could not be asked.</param>
    public sealed record Bucket(
        string Rule,
        string Key,
        [property: JsonConverter(typeof(ModeConverter))] RuleMode Mode,
        string Algorithm,
        long? Limit,
        long? Remaining,
        decimal? ResetAfter,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull), JsonPropertyOrder(1)] decimal? Factor,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Error)
    {
        /// <summary>The prepaid balance, which is negative for a debt; missing if the key has none, and in the answer to a return.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public long? Balance { get; init; }

        /// <summary>The permits that count now, even above the limit; missing for a balance, and in the answer to a return.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public long? Used { get; init; }

        /// <summary>The use of a quota that rests while the key has another limit, or the largest of several; otherwise missing.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public long? RestingUse { get; init; }

        /// <summary>Creates the body with the facts that only the bucket's standing has.</summary>
        public static Bucket Of(RuleDecision level, Standing? standing) => Of(level) with
        {
            Algorithm = level.Rule.Limit.HasBuckets && standing?.Limit is { } own ? own.Algorithm : level.Rule.Limit.Algorithm,
            Balance = standing?.Balance,
            Used = standing?.Use is { ResetAfterTicks: < Ticks.Never } use ? use.Used : null,
            RestingUse = standing?.Use is { RestingUse: > 0 } resting ? resting.RestingUse : null,
        };

        /// <summary>Creates the body from a rule's decision.</summary>
        public static Bucket Of(RuleDecision said) => new(
            said.Rule.Id,
            said.Key,
            said.Rule.Mode,
            said.Rule.Limit.Algorithm,
            said.Error is null ? said.Limiter.Limit : null,
            said.Error is null ? said.Limiter.Remaining : null,
            Seconds.Of(said.ResetAfter.Ticks),
            said.Factor?.Value,
            said.Error?.ToString());
    }

    /// <summary>One page of a rule's buckets.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Buckets">The live and the stored buckets. A cluster sorts them by key. For a rule without key attributes, the answer is its only
    /// bucket instead.</param>
    /// <param name="Next">The value of after for the next page; null on the last page.</param>
    /// <param name="Silent">The nodes of a cluster that did not answer in time; missing if all answered.</param>
    /// <param name="Incomplete">Says that idle buckets may be absent, because the storage cannot list them; otherwise missing.</param>
    public sealed record BucketPage(
        string Rule,
        IEnumerable<Bucket> Buckets,
        string? Next,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Silent,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Incomplete = null);

    /// <summary>The result of a reset.</summary>
    /// <param name="Reset">Whether the bucket had any state to delete.</param>
    public sealed record ResetAnswer(bool Reset);

    /// <summary>Sets the factor of an adaptive leak rate.</summary>
    /// <param name="Factor">A number from 0 to 1000 with up to nine decimals.</param>
    public sealed record FactorRequest([property: Range(0d, 1000d)] decimal Factor);

    /// <summary>A credit or a debit of a prepaid bucket.</summary>
    /// <param name="Permits">The number of permits to add or to take.</param>
    /// <param name="Id">The id, which counts only once. Without an id, each call counts.</param>
    /// <param name="Plan">The plan whose initial, max and debt apply, if the rule has plans.</param>
    /// <param name="Reason">The reason, for the audit log.</param>
    public sealed record CreditRequest(
        [property: Range(1L, Limits.MaxPermits)][property: JsonConverter(typeof(WholeNumberConverter))] long Permits,
        [property: StringLength(Limits.MaxCreditIdLength, MinimumLength = 1)] string? Id = null,
        string? Plan = null,
        string? Reason = null);

    /// <summary>The result of a credit.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The bucket's key.</param>
    /// <param name="Id">The credit's id, from the request or generated.</param>
    /// <param name="Credited">Whether this call added the permits.</param>
    /// <param name="Limit">The most permits that the bucket can hold.</param>
    /// <param name="Remaining">The permits that the bucket holds now.</param>
    /// <param name="Balance">The same as remaining, but negative if the key is in debt.</param>
    public sealed record CreditAnswer(string Rule, string Key, string Id, bool Credited, long Limit, long Remaining, long Balance)
    {
        /// <summary>Why requests may not have this key, with the fix; missing if there is no such doubt.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Warning { get; init; }
    }

    /// <summary>The result of a debit.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The bucket's key.</param>
    /// <param name="Id">The debit's id, from the request or generated.</param>
    /// <param name="Debited">Whether this call took the permits.</param>
    /// <param name="Limit">The most permits that the bucket can hold.</param>
    /// <param name="Remaining">The permits that the bucket holds now.</param>
    /// <param name="Balance">The same as remaining, but negative if the key is in debt.</param>
    public sealed record DebitAnswer(string Rule, string Key, string Id, bool Debited, long Limit, long Remaining, long Balance);
}
