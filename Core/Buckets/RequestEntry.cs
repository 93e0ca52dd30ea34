using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>A request with an id that a bucket has granted. <see cref="RequestLife"/> has its transitions.</summary>
/// <param name="Id">See <see cref="RequestNote.Id"/>.</param>
/// <param name="EndsAt">The instant at which an open request expires, in ticks.</param>
internal sealed record RequestEntry(Guid Id, long EndsAt) : LedgerEntry(Id, EndsAt)
{
    /// <summary>The state. Only expiry sets it in place, because storage derives that state from <see cref="RememberedIds.ExpiredUntil"/>.</summary>
    public RequestState State { get; set; }

    /// <inheritdoc cref="RequestNote.Content"/>
    public long Content { get; init; }

    /// <inheritdoc cref="RequestNote.Units"/>
    public long Units { get; init; }

    /// <inheritdoc cref="RequestNote.Secret"/>
    public Guid Secret { get; init; }

    /// <summary>The calls that were granted the request.</summary>
    public RequestCalls Calls { get; init; }

    /// <summary>The permits that the request got at first.</summary>
    public Grant Grant { get; init; }

    /// <summary>The instant until which the permits count in algorithms that forget them, such as windows, in ticks.</summary>
    public long CountsUntil { get; init; }

    /// <summary>How long after its end the request can still be settled, in ticks.</summary>
    public long GraceTicks { get; init; }

    /// <summary>The real cost, once the request has ended.</summary>
    public Settlement Settlement { get; init; }

    /// <summary>The instant at which a settlement charged a window more, in ticks; 0 if none did so after the grant.</summary>
    public long ExtraAt { get; init; }

    /// <inheritdoc cref="RequestNote.ReturnsAtEnd"/>
    public bool ReturnsAtEnd { get; init; }

    /// <inheritdoc cref="RequestNote.IsHold"/>
    public bool IsHold { get; init; }

    /// <summary>Whether the permits came from the key's balance, and not from a limit that refills.</summary>
    public bool IsOfBalance { get; init; }

    /// <summary>Whether a refund of the request has left a receipt. If not, a receipt under its id belongs to an earlier request with that id.</summary>
    public bool IsRefunded { get; init; }

    /// <summary>
    /// Whether the bucket took nothing, and left the request to its overflow. Every repeat then goes there, even if the bucket has room.
    /// </summary>
    public bool IsPassedOn { get; init; }

    /// <summary>Whether a later request has taken over the id, so that this one is kept under its secret.</summary>
    public bool IsReplaced => Id == Secret;

    /// <summary>Whether the request is settled or cancelled.</summary>
    public bool HasEnded => State is RequestState.Settled or RequestState.Cancelled;

    /// <summary>The permits that the request costs now.</summary>
    public long Cost => State switch
    {
        RequestState.Open => Grant.Permits,
        RequestState.Expired => CostAfterExpiry,
        _ => Settlement.Charged,
    };

    /// <summary>Whether the permits count by the instant at which they were taken.</summary>
    public bool IsOfWindow => !IsOfBalance && CountsUntil != Ticks.Never && Grant.ExpiresAt == Ticks.Never;

    /// <summary>The part of <see cref="Cost"/> that was charged at <see cref="ExtraAt"/>.</summary>
    public long Extra
    {
        get
        {
            var unsettled = ExtraAt < EndsAt ? Grant.Permits : CostAfterExpiry;
            return ExtraAt == 0 ? 0 : Math.Max(0, Cost - unsettled);
        }
    }

    public override long ForgottenAt => Ticks.Add(EndsAt, GraceTicks);

    public override long DueAt => State == RequestState.Open ? EndsAt : ForgottenAt;

    private long CostAfterExpiry => ReturnsAtEnd && (IsOfBalance || EndsAt < CountsUntil) ? 0 : Grant.Permits;

    /// <summary>Returns the state of a request that has ended at this cost.</summary>
    public static RequestState StateOf(in Settlement settlement) => settlement == default ? RequestState.Cancelled : RequestState.Settled;
}
