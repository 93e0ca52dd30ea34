namespace Throttle.Core.Buckets;

/// <summary>The life of a request with an id, in one bucket.</summary>
internal enum RequestState : byte
{
    /// <summary>The estimate is taken. A repeat gets the same permits.</summary>
    Open,

    /// <summary>The real cost is charged. A repeat takes nothing more.</summary>
    Settled,

    /// <summary>All permits came back. A repeat is a new request.</summary>
    Cancelled,

    /// <summary>The lifetime ended while the request was open. A settlement can still charge more, and a repeat is a new request.</summary>
    Expired,
}
