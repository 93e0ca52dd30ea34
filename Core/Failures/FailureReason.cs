namespace Throttle.Core.Failures;

/// <summary>
/// The reasons that a caller may be told when a limit could not be checked. They reveal nothing about machines, addresses, keys or code.
/// </summary>
public enum FailureReason
{
    /// <summary>An internal error. Only the log has the details.</summary>
    Internal,

    /// <summary>No answer came in time.</summary>
    NoAnswer,

    /// <summary>The owner of the bucket could not be reached, or was lost during the call.</summary>
    OwnerUnreachable,

    /// <summary>Too many calls are already waiting for the bucket.</summary>
    Overloaded,

    /// <summary>This process is not connected to its cluster.</summary>
    NotConnected,

    /// <summary>Storage could not read or write the state.</summary>
    Storage,

    /// <summary>The rules have changed, or the nodes of the cluster temporarily have different versions.</summary>
    RulesDiffer,

    /// <summary>There is no room for a new bucket, because all buckets in memory hold debts.</summary>
    NoRoom,

    /// <summary>The call needs a newer version of Throttle than some silo of the cluster has.</summary>
    Upgrading,

    /// <summary>A grain call filter of the application rejects Throttle's own calls. Only a health check reports this.</summary>
    CallsRejected,
}
