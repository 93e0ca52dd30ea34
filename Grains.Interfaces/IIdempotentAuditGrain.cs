namespace Throttle.Grains.Interfaces;

/// <summary>The part of <see cref="IAuditGrain"/> that silos of version 0.1.0 lack.</summary>
[Alias("throttle.IIdempotentAuditGrain")]
internal interface IIdempotentAuditGrain : IGrainWithStringKey
{
    /// <summary>Adds an entry unless the log has it, and completes when it is stored.</summary>
    /// <returns>Whether the entry was new.</returns>
    [Alias("AddOnce")]
    ValueTask<bool> AddOnceAsync(AuditEntryWire entry, bool isRepeat);
}
