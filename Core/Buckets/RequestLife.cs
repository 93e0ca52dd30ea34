using static Throttle.Core.Buckets.RequestEvent;
using static Throttle.Core.Buckets.RequestState;

namespace Throttle.Core.Buckets;

/// <summary>The transitions of a request with an id. It is charged once, and each of its permits comes back at most once.</summary>
/// <remarks>A transition names the new cost, and the bucket moves only the difference. So no event can give back more than the request costs.</remarks>
internal static class RequestLife
{
    /// <summary>Returns the state and the cost of a request after an event; null if the event changes nothing.</summary>
    /// <param name="request">The request.</param>
    /// <param name="happened">The event.</param>
    /// <param name="amount">The real cost of a settlement, or the permits of a refund.</param>
    public static (RequestState State, long Cost)? Next(RequestEntry request, RequestEvent happened, long amount) => (request.State, happened) switch
    {
        (Open, Settle) => (Settled, amount),
        (Open, Cancel or Miss) => (Cancelled, 0),
        (Open, Expire) => (Expired, request.ReturnsAtEnd ? 0 : request.Cost),

        // After its end, a hold gives nothing back.
        (Expired, Settle) => (Settled, Math.Max(amount, request.Cost)),
        (Expired, Cancel or Miss) => (Settled, request.Cost),
        (Expired, Refund) when request.ReturnsAtEnd => (Cancelled, request.Cost),

        (Open or Expired or Settled, Refund) => amount < request.Cost ? (Settled, request.Cost - amount) : (Cancelled, 0),
        (Open or Expired, Withdraw) or (Open or Expired or Settled, Undo) => (Cancelled, 0),
        _ => null,
    };
}
