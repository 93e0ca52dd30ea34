using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Laws;

/// <summary>A request that was allowed, with its later corrections.</summary>
internal sealed class GrantedRequest(Subscriber subscriber, ThrottleRequest request, Decision decision)
{
    public Subscriber Subscriber => subscriber;

    public ThrottleRequest Request => request;

    public Decision Decision => decision;

    /// <summary>The limit that the answer named.</summary>
    public LimiterSpec Payer => decision.Rule!.Limit;

    /// <summary>The permits that a settlement gave back.</summary>
    public long Released { get; set; }

    /// <summary>The permits of a refund that reported a success.</summary>
    public long Refunded { get; set; }

    /// <summary>The permits that a settlement added, and its instant.</summary>
    public (long Permits, DateTimeOffset At) Excess { get; set; }
}
