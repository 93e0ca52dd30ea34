namespace Throttle.Grains.Storage;

/// <summary>The state of the store. A silo with a provider of its own has no such service.</summary>
internal interface IStoreHealth
{
    /// <summary>A sentence that says why the store fails, without keys or secrets; null while it works.</summary>
    string? Problem { get; }

    /// <summary>The number of heartbeats that this server has written to the membership table; null in an application's silo.</summary>
    long? Heartbeats { get; }
}
