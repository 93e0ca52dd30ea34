using System.ComponentModel;
using System.Diagnostics;

namespace Throttle.Core.Queues;

/// <summary>The maximum sizes of the work queue of one key, all inclusive, whatever the rule's capacity is.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class WorkLimits
{
    /// <summary>The size of one payload in bytes: 64 KiB.</summary>
    public const int MaxPayloadBytes = 64 * 1024;

    /// <summary>The length of an id. It has at least one character, and only visible ASCII characters.</summary>
    public const int MaxIdLength = 200;

    /// <summary>The length of a content type. It has only printable ASCII characters.</summary>
    public const int MaxContentTypeLength = 200;

    /// <summary>The number of items in the queue of one key.</summary>
    public const int MaxItems = 10_000;

    /// <summary>
    /// The size of the queue of one key in bytes, including payloads and ids: 1 MiB. A cluster stores a queue as one value, and writes it
    /// at each change.
    /// </summary>
    public const int MaxBytes = 1024 * 1024;

    /// <summary>The number of the newest dead letters of one key that are kept beyond the rule's retention time.</summary>
    public const int MaxFailed = 100;

    /// <summary>The size of those dead letters in bytes: 512 KiB.</summary>
    public const int MaxFailedBytes = 512 * 1024;

    /// <summary>The number of ids of completed work that are remembered for one key.</summary>
    public const int MaxRemembered = 1_000;

    /// <summary>How long the id of completed work is remembered, in ticks: 10 minutes.</summary>
    public const long RememberedTicks = 10 * TimeSpan.TicksPerMinute;

    /// <summary>Returns the fault of an id as a sentence with the value and the range, or null.</summary>
    public static string? FaultOfId(string? id) =>
        id is not { Length: >= 1 and <= MaxIdLength }
            ? $"The id has {id?.Length ?? 0} characters; use 1 to {MaxIdLength}."
            : id.AsSpan().ContainsAnyExceptInRange('!', '~')
                ? $"The id '{ShownText.Of(id)}' holds more than visible ASCII; use the characters ! to ~."
                : null;

    /// <summary>Returns the fault of a content type, or null.</summary>
    public static string? FaultOfContentType(string? contentType) =>
        contentType is null ? null
        : contentType.Length is 0 or > MaxContentTypeLength
            ? $"The content type has {contentType.Length} characters; use 1 to {MaxContentTypeLength}."
            : contentType.AsSpan().ContainsAnyExceptInRange(' ', '~')
                ? $"The content type '{ShownText.Of(contentType)}' holds more than printable ASCII."
                : null;

    /// <summary>Returns the fault of a trace parent, or null.</summary>
    public static string? FaultOfTraceParent(string? traceParent) =>
        traceParent is null || ActivityContext.TryParse(traceParent, null, out _)
            ? null
            : $"The trace parent is '{ShownText.Of(traceParent)}'; use the value of a traceparent field.";

    /// <summary>Returns the fault of a payload of this size, or null.</summary>
    public static string? FaultOfPayload(int bytes) =>
        bytes > MaxPayloadBytes ? $"The payload has {bytes} bytes; use 0 to {MaxPayloadBytes}." : null;
}
