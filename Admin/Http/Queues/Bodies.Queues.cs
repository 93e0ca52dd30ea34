using System.Text.Json.Serialization;

namespace Throttle.Server.Http;

/// <content>Bodies about work queues.</content>
internal static partial class Bodies
{
    /// <summary>Tells whether a queue accepted work.</summary>
    /// <param name="Accepted">Whether the work is in the queue.</param>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The queue's key.</param>
    /// <param name="Id">The work's id.</param>
    /// <param name="EnqueuedAt">The instant at which the queue first accepted the work, in seconds since 1970.</param>
    /// <param name="DueAt">The delivery time that the work was given at that instant, in seconds since 1970.</param>
    /// <param name="Reason">The reason why the work was not accepted.</param>
    /// <param name="RetryAfter">Seconds until a retry makes sense.</param>
    public sealed record WorkAnswer(
        bool Accepted,
        string Rule,
        string Key,
        string Id,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] decimal? EnqueuedAt = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] decimal? DueAt = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Reason = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] decimal? RetryAfter = null);

    /// <summary>A queue of work.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The queue's key.</param>
    /// <param name="Length">The number of items in the queue, including those that are being delivered.</param>
    /// <param name="Bytes">The size of these items, which counts towards the queue's limit.</param>
    /// <param name="Head">The first item in the queue.</param>
    /// <param name="NextDelivery">Seconds until the next delivery is due; null if there is none, or if it depends on the current delivery.</param>
    /// <param name="Failed">The number of stored items that failed for good.</param>
    public sealed record WorkQueue(string Rule, string Key, int Length, long Bytes, WorkHead? Head, decimal? NextDelivery, int Failed)
    {
        /// <summary>The old name of nextDelivery.</summary>
        [Obsolete("Use NextDelivery.")]
        public decimal? NextTurn => NextDelivery;

        /// <summary>The number of items that are being delivered; missing if there are none.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Delivering { get; init; }

        /// <summary>The number of failed items that wait for room in the queue after retry-failed; missing if there are none.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Retrying { get; init; }

        /// <summary>The reason why the queue does not reach its drain, with the fix; missing if it does.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Warning { get; init; }
    }

    /// <summary>The first item in a queue.</summary>
    /// <param name="Id">The work's id.</param>
    /// <param name="Age">Seconds since the queue accepted the item.</param>
    /// <param name="Attempts">The number of delivery attempts.</param>
    /// <param name="Delivering">Whether the item is being delivered now.</param>
    /// <param name="Error">The reason why the last attempt failed.</param>
    public sealed record WorkHead(
        string Id,
        decimal Age,
        int Attempts,
        bool Delivering,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Error);

    /// <summary>Work that was removed from the queue before its delivery.</summary>
    /// <param name="Cancelled">The work's id.</param>
    public sealed record WorkCancelled(string Cancelled);

    /// <summary>Work that failed for good.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The queue's key; empty in the list of a whole rule.</param>
    /// <param name="Failed">The items, the oldest of a key first.</param>
    public sealed record FailedList(string Rule, string Key, IEnumerable<FailedWork> Failed)
    {
        /// <summary>The value of after for the next page; missing on the last page.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Next { get; init; }
    }

    /// <summary>An item that failed for good.</summary>
    /// <param name="Id">The work's id.</param>
    /// <param name="Attempts">The number of delivery attempts.</param>
    /// <param name="Error">The reason why the last attempt failed.</param>
    /// <param name="EnqueuedAt">The instant at which the queue accepted the item, in seconds since 1970.</param>
    /// <param name="FailedAt">The instant at which the item failed for good, in seconds since 1970.</param>
    /// <param name="ContentType">The content type of the payload.</param>
    /// <param name="Text">The payload, if it is valid UTF-8.</param>
    /// <param name="Base64">The payload in base64, if it is not valid UTF-8.</param>
    public sealed record FailedWork(
        string Id,
        int Attempts,
        string? Error,
        decimal EnqueuedAt,
        decimal FailedAt,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ContentType,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Base64)
    {
        /// <summary>The queue's key, in the list of a whole rule.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Key { get; init; }
    }

    /// <summary>Puts failed work back into the queue.</summary>
    /// <param name="Id">The work's id: 1 to 200 visible ASCII characters.</param>
    public sealed record PutBackRequest(string Id);

    /// <summary>Work that was put back into the queue.</summary>
    /// <param name="PutBack">The work's id.</param>
    public sealed record WorkPutBack(string PutBack);

    /// <summary>Failed work that was deleted.</summary>
    /// <param name="Removed">The work's id.</param>
    public sealed record WorkRemoved(string Removed);

    /// <summary>Names the queues whose dead letters are meant. It needs either key or allKeys.</summary>
    /// <param name="Key">The key of one queue; empty for a rule without key attributes.</param>
    /// <param name="AllKeys">True for all queues of the rule.</param>
    /// <param name="Reason">The reason, for the audit log.</param>
    public sealed record DeadLettersRequest(string? Key = null, bool AllKeys = false, string? Reason = null);

    /// <summary>Names the queue to clear.</summary>
    /// <param name="Key">The queue's key; empty for a rule without key attributes.</param>
    /// <param name="Reason">The reason, for the audit log.</param>
    public sealed record ClearQueueRequest(string Key, string? Reason = null);

    /// <summary>The result of a call that changes many items.</summary>
    /// <param name="Count">The number of items that were retried, deleted or cancelled.</param>
    public sealed record WorkCount(long Count);
}
