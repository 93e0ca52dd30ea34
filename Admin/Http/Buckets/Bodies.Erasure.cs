using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Throttle.Server.Http;

/// <content>Bodies about the erasure of a customer.</content>
internal static partial class Bodies
{
    /// <summary>Names the customer to erase.</summary>
    /// <param name="Value">A key, or one part of keys with several attributes.</param>
    /// <param name="Attribute">Only keys in which this attribute has the value. This leaves out inline limits.</param>
    /// <param name="DryRun">Whether to only list the customer's buckets and overrides.</param>
    /// <param name="Reason">The reason, for the audit log. It should not name the customer.</param>
    public sealed record EraseRequest(
        [property: StringLength(32_768, MinimumLength = 1)] string Value, string? Attribute = null, bool DryRun = false, string? Reason = null);

    /// <summary>The result of an erasure.</summary>
    /// <param name="Erased">False for a dry run.</param>
    /// <param name="Buckets">The customer's buckets and queues.</param>
    /// <param name="Overrides">The customer's overrides.</param>
    public sealed record EraseAnswer(bool Erased, IReadOnlyList<ErasedKey> Buckets, IReadOnlyList<ErasedKey> Overrides)
    {
        /// <summary>Buckets that may be the customer's, and stay. Their rule is unknown or has had another key. Erase each by its whole key.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public IReadOnlyList<ErasedKey>? Kept { get; init; }

        /// <summary>Describes traces that remain.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Warning { get; init; }
    }

    /// <summary>A key of the customer.</summary>
    /// <param name="Rule">The rule's id, or inline/ and the name of a protocol.</param>
    /// <param name="Key">The key.</param>
    public sealed record ErasedKey(string Rule, string Key);
}
