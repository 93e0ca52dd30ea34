using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The permits that a bucket granted to a request with an id, or the receipt of another change with an id.</summary>
/// <param name="Request">The request.</param>
/// <param name="Grant">The permits.</param>
/// <param name="EndsAt">The instant at which the time of the request ends, in ticks.</param>
/// <param name="CountsUntil">
/// The instant until which the permits count in algorithms that forget them, such as windows, in ticks.
/// </param>
internal sealed record NotedGrant(RequestNote Request, Grant Grant, long EndsAt, long CountsUntil)
{
    /// <summary>The real cost of the request; null until it is settled.</summary>
    public Settlement? Settlement { get; init; }

    /// <summary>The effect of a credit, a debit, a refund or a reset, whose amount is the request's content; null for a request.</summary>
    public Receipt? Receipt { get; init; }

    /// <summary>Whether the permits came from the key's balance, and not from a limit that refills.</summary>
    public bool IsOfBalance { get; init; }

    /// <summary>Whether another call has repeated the request, so that the first call must not withdraw it.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>How long after its end the request can still be settled, in ticks.</summary>
    public long GraceTicks { get; init; }

    /// <summary>Whether the bucket has handled the end of the request. It is not saved; see <see cref="NotedGrants.ExpiredUntil"/>.</summary>
    public bool IsExpired { get; set; }

    /// <summary>The instant at which the request ends, or at which it is forgotten if it has ended.</summary>
    public long DueAt => IsExpired ? Ticks.Add(EndsAt, GraceTicks) : EndsAt;
}
