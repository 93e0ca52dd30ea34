using System.ComponentModel;
using Throttle.Core.Queues;
using Throttle.Core.Time;

namespace Throttle.Grains.Interfaces;

/// <summary>The state of a work queue.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.QueueReply")]
public sealed record QueueReply
{
    /// <summary><see cref="WorkOutcome.Done"/>, or the reason why there is no answer.</summary>
    [Id(0)]
    public WorkOutcome Outcome { get; init; }

    /// <summary>The number of queued items, including the one being delivered.</summary>
    [Id(1)]
    public int Length { get; init; }

    /// <summary>The size of the queued items.</summary>
    [Id(2)]
    public long Bytes { get; init; }

    /// <summary>How long the first item has been queued, in ticks.</summary>
    [Id(3)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long HeadAgeTicks { get; init; }

    /// <summary>The id of the first item, or null.</summary>
    [Id(4)]
    public string? HeadId { get; init; }

    /// <summary>The number of attempts to deliver the first item.</summary>
    [Id(5)]
    public int HeadAttempts { get; init; }

    /// <summary>The reason why its last attempt failed, or null.</summary>
    [Id(6)]
    public string? HeadError { get; init; }

    /// <summary>Whether the first item is being delivered.</summary>
    [Id(7)]
    public bool IsDelivering { get; init; }

    /// <summary>The ticks until the next delivery, or null.</summary>
    [Id(8)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long? NextDeliveryTicks { get; init; }

    /// <summary>The number of permanently failed items.</summary>
    [Id(9)]
    public int Failed { get; init; }

    /// <summary>The permanently failed items, if the caller asked for them.</summary>
    [Id(10)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public WorkItemWire[] FailedItems { get; init; } = [];

    /// <summary>The reason why there is no answer, or null.</summary>
    [Id(11)]
    public string? Reason { get; init; }

    /// <summary>The version of the rules that the owner uses.</summary>
    [Id(12)]
    public long RulesVersion { get; init; }

    /// <summary>The number of dead letters that wait for room in the queue after a retry of all.</summary>
    [Id(13)]
    public int Retrying { get; init; }

    /// <summary>The number of items that are being delivered.</summary>
    [Id(14)]
    public int Delivering { get; init; }

    /// <summary>Tells why the queue does not reach its drain; null if it does.</summary>
    [Id(15)]
    public string? Warning { get; init; }

    /// <summary>Creates the reply from the state of a queue.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static QueueReply From(in WorkStatus status, long rulesVersion) => new()
    {
        Outcome = WorkOutcome.Done,
        Length = status.Length,
        Bytes = status.Bytes,
        HeadAgeTicks = status.HeadAgeTicks,
        HeadId = status.HeadId,
        HeadAttempts = status.HeadAttempts,
        HeadError = status.HeadError,
        IsDelivering = status.IsDelivering,
        NextDeliveryTicks = status.NextDeliveryTicks,
        Failed = status.Failed,
        Retrying = status.Retrying,
        Delivering = status.Delivering,
        Warning = status.Warning,
        RulesVersion = rulesVersion,
    };

    /// <summary>The permanently failed items, the oldest first. Only the reply of <c>ListFailedAsync</c> has them.</summary>
    public IReadOnlyList<WorkItem> DeadLetters => Array.ConvertAll(FailedItems, item => item.ToItem());

    /// <summary>How long the first item has been in the queue.</summary>
    public TimeSpan HeadAge => Ticks.ToTimeSpan(HeadAgeTicks);

    /// <summary>The time until the next delivery; null if none is planned.</summary>
    public TimeSpan? NextDelivery => NextDeliveryTicks is { } ticks ? Ticks.ToTimeSpan(ticks) : null;

    /// <summary>Converts the reply back to the state of a queue.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public WorkStatus ToStatus() => new()
    {
        Length = Length,
        Bytes = Bytes,
        HeadAgeTicks = HeadAgeTicks,
        HeadId = HeadId,
        HeadAttempts = HeadAttempts,
        HeadError = HeadError,
        IsDelivering = IsDelivering,
        NextDeliveryTicks = NextDeliveryTicks,
        Failed = Failed,
        Retrying = Retrying,
        Delivering = Delivering,
        Warning = Warning,
    };
}
