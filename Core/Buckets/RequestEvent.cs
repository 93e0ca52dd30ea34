namespace Throttle.Core.Buckets;

/// <summary>The events that can change a request with an id; see <see cref="RequestLife"/>.</summary>
internal enum RequestEvent
{
    /// <summary>The caller tells the real cost, which is above 0.</summary>
    Settle,

    /// <summary>The caller gives everything back, or another rule has refused the request.</summary>
    Cancel,

    /// <summary>A refund names the request. It needs more rights than a cancellation, and so also reaches a request that is no longer open.</summary>
    Refund,

    /// <summary>The lifetime ends.</summary>
    Expire,

    /// <summary>Every call that was granted the request has failed.</summary>
    Withdraw,

    /// <summary>The caller has missed its instant, and will ask again.</summary>
    Miss,

    /// <summary>The grant could not be stored, so it never happened.</summary>
    Undo,
}
