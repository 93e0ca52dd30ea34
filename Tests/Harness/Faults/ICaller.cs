namespace Throttle.Tests.Harness.Faults;

/// <summary>Asks a cluster for permits.</summary>
internal interface ICaller : IAsyncDisposable
{
    /// <summary>Asks for one permit.</summary>
    Task<Outcome> AskAsync(LoadKey key);
}
