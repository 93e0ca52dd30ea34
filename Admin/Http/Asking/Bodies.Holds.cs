using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.Server.Http;

/// <content>Bodies about holds.</content>
internal static partial class Bodies
{
    /// <summary>Takes permits for an estimated cost.</summary>
    /// <param name="Attributes">The attributes of the request, as in /v1/acquire.</param>
    /// <param name="Cost">The estimated cost. Each rule multiplies it by the rule's own cost.</param>
    /// <param name="Wait">The longest time that the caller will wait: a duration such as 2s or 250ms, or a number of seconds; at most 1 hour.</param>
    /// <param name="Ttl">How long the hold can be settled: a duration or a number of seconds, at most 1 hour; 5 minutes by default.</param>
    /// <param name="OnExpiry">What happens to the permits when this time ends without a settlement: keep them taken, or return them.</param>
    /// <param name="Id">An id for the request, so that it can be sent again without being charged again.</param>
    public sealed record HoldRequest(
        GivenAttributes Attributes,
        [property: Range(1L, Limits.MaxPermits)][property: JsonConverter(typeof(WholeNumberConverter))] long Cost = 1,
        [property: JsonConverter(typeof(DurationConverter))] TimeSpan Wait = default,
        [property: JsonConverter(typeof(DurationConverter))] TimeSpan? Ttl = null,
        [property: JsonConverter(typeof(OnExpiryConverter))] OnExpiry OnExpiry = OnExpiry.Keep,
        string? Id = null);

    /// <summary>The real cost of a hold.</summary>
    /// <param name="Cost">The real cost; as estimated by default. Each rule multiplies it by the rule's own cost.</param>
    /// <param name="Attributes">The real values of the attributes that make the cost of rules; as estimated by default.</param>
    public sealed record SettleRequest(
        [property: Range(0L, Limits.MaxPermits)][property: JsonConverter(typeof(WholeNumberConverter))] long? Cost = null,
        GivenAttributes? Attributes = null);

    /// <summary>A settled hold.</summary>
    /// <param name="Rules">One entry for each rule.</param>
    public sealed record SettleAnswer(IEnumerable<SettledRule> Rules);

    /// <summary>What a hold cost under one rule in the end.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The key of the rule's bucket.</param>
    /// <param name="Charged">The permits that stay taken; null if the bucket does not know the hold.</param>
    /// <param name="Uncharged">The permits that were needed, but could not be taken.</param>
    /// <param name="Late">Whether it was too late to change anything, because the window in which the permits count is over.</param>
    /// <param name="Remaining">The permits that are left in the bucket.</param>
    /// <param name="Error">The reason why the bucket could not be asked.</param>
    public sealed record SettledRule(
        string Rule,
        string Key,
        long? Charged,
        long? Uncharged,
        bool? Late,
        long? Remaining,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Error)
    {
        /// <summary>Converts what a throttle answered.</summary>
        public static SettledRule Of(Core.SettledRule settled) => new(
            settled.Rule.Id,
            settled.Key,
            settled.Settlement?.Charged,
            settled.Settlement?.Uncharged,
            settled.Settlement?.IsLate,
            settled.Error is null ? settled.Remaining : null,
            settled.Error?.ToString());
    }
}
