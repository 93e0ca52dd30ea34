namespace Throttle.Client.Buckets;

/// <summary>The meaning of an exception from a call to a bucket; see <see cref="CallFailures"/>.</summary>
public enum CallFailure
{
    /// <summary>The call did not reach the bucket, which took no permits.</summary>
    NotDelivered,

    /// <summary>
    /// The bucket's silo died or is stopping. The bucket's state, and any permits that it took for the call, are lost with the silo.
    /// </summary>
    OwnerLost,

    /// <summary>The bucket refused the call, because too many others wait there. It took no permits.</summary>
    Overloaded,

    /// <summary>No answer came in time. The bucket may have taken the permits.</summary>
    NoAnswer,

    /// <summary>This process is not connected to the cluster. The bucket took no permits.</summary>
    NotConnected,

    /// <summary>The bucket threw an exception.</summary>
    Thrown,
}
