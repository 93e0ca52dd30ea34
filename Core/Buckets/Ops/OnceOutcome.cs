using System.ComponentModel;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Whether a bucket knew a request by its id.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum OnceOutcome
{
    /// <summary>The bucket decided now.</summary>
    New,

    /// <summary>The bucket granted the request before, and took nothing more.</summary>
    Repeated,

    /// <summary>The bucket knows the id from a request with another cost or other attributes. Nothing was decided.</summary>
    OtherRequest,

    /// <summary>The process cannot remember more ids. Nothing was decided.</summary>
    NoRoom,

    /// <summary>A later call has overtaken this one, or has given the permits back. Nothing was decided. A caller that still waits asks anew.</summary>
    Late,
}
