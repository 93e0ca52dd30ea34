using Throttle.Grains.Storage;

namespace Throttle.Grains.Stores;

/// <summary>A store that can list its records, and how a silo uses it.</summary>
/// <param name="Records">The store.</param>
/// <param name="Name">Its name, for people.</param>
/// <param name="StartTimeout">The longest time for which a starting silo waits for the store.</param>
/// <param name="CheckRulesAsync">Receives the stored rules at the start, or null. Returns a fault that ends the start, or null.</param>
internal sealed record StoreSetup(
    IRecords Records, string Name, TimeSpan StartTimeout, Func<RawRecord?, CancellationToken, Task<string?>> CheckRulesAsync);
