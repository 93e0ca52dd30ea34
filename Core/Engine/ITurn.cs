namespace Throttle.Core.Engine;

/// <summary>The turn of a request among the equal ones of other processes. Disposing ends it. It also ends soon by itself.</summary>
internal interface ITurn : IDisposable
{
    /// <summary>Lets the turn last while its request waits.</summary>
    void Keep(TimeSpan duration);
}
