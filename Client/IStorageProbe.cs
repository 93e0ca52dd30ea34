using Throttle.Core.Failures;

namespace Throttle.Client;

/// <summary>Checks the grain storage of the silo in whose process a client runs.</summary>
internal interface IStorageProbe
{
    /// <summary>Whether the latest check has failed, or has no answer yet.</summary>
    bool IsInDoubt { get; }

    /// <summary>Returns the reason why the storage cannot be read, or null.</summary>
    Task<Failure?> CheckAsync(CancellationToken cancellationToken);
}
