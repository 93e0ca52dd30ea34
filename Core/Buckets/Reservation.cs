using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>Permits that were granted for a future instant.</summary>
internal sealed class Reservation<TState>(Grant grant, TState before, GrantWaiter? waiter)
    where TState : struct
{
    public Grant Grant { get; } = grant;

    /// <summary>The bucket's state before the reservation.</summary>
    public TState Before { get; } = before;

    /// <summary>Whether restoring <see cref="Before"/> would undo only this reservation and later ones.</summary>
    public bool IsBeforeValid { get; set; } = true;

    /// <summary>Whether the reservation cannot be made again, and keeps its instant: after an edit, a pause or a booking.</summary>
    public bool IsFixed { get; set; }

    /// <summary>Whether the bucket was charged the full cost, so that the reservation can be returned.</summary>
    public bool IsWhole { get; set; } = true;

    /// <summary>The caller that waits here for the reservation; null when the caller waits elsewhere, or has returned it.</summary>
    public GrantWaiter? Waiter { get; set; } = waiter;

    /// <summary>Whether the reservation was returned. Another caller may take it until its instant comes.</summary>
    public bool IsReturned { get; set; }
}
