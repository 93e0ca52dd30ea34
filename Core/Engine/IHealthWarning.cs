namespace Throttle.Core.Engine;

/// <summary>A service that adds to the health of a server or an application; see <see cref="HealthWarnings"/>.</summary>
/// <remarks>Anybody may read the health, so the sentences have no keys, rule ids or addresses.</remarks>
internal interface IHealthWarning
{
    /// <summary>A problem that an operator must solve while the process goes on; null while all is well.</summary>
    string? Warning { get; }

    /// <summary>A problem for which the process must be replaced; null if there is none.</summary>
    string? Fault => null;
}
