using Throttle.Core.Failures;

namespace Throttle.Client;

/// <summary>Checks that the calls of the silo in whose process a client runs pass the application's filters.</summary>
internal interface ICallProbe
{
    /// <summary>Returns the failure if a host rejects them, or null.</summary>
    Task<Failure?> CheckAsync(CancellationToken cancellationToken);
}
