using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The cluster's audit log, in the configured storage. There is one such grain, with the key <see cref="Key"/>.</summary>
[Alias("throttle.IAuditGrain")]
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IAuditGrain : IGrainWithStringKey
{
    /// <summary>The key of the only grain.</summary>
    const string Key = "audit";

    /// <summary>Adds an entry, and completes when it is stored.</summary>
    [Alias("Add")]
    ValueTask AddAsync(AuditEntryWire entry, CancellationToken cancellationToken = default);

    /// <summary>Lists entries, the newest first.</summary>
    /// <param name="before">The <see cref="AuditPageWire.Next"/> of the previous page; null for the first page.</param>
    /// <param name="limit">The most entries to return, 1 to 1,000.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    [Alias("List")]
    ValueTask<AuditPageWire> ListAsync(long? before, int limit, CancellationToken cancellationToken = default);
}
