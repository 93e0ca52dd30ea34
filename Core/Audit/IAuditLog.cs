using System.ComponentModel;

namespace Throttle.Core.Audit;

/// <summary>The last changes by administrators, up to <see cref="MaxEntries"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IAuditLog
{
    /// <summary>The most entries that are kept.</summary>
    const int MaxEntries = 10_000;

    /// <summary>The most entries on one page.</summary>
    const int MaxPage = 1_000;

    /// <summary>Adds an entry. It is stored when the returned task completes, if the rules are stored, too.</summary>
    ValueTask AddAsync(AuditEntry entry, CancellationToken cancellationToken = default);

    /// <summary>Lists entries, the newest first.</summary>
    /// <param name="before">The <see cref="AuditPage.Next"/> of the previous page; null for the first page.</param>
    /// <param name="limit">The most entries to return, 1 to <see cref="MaxPage"/>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<AuditPage> ListAsync(long? before, int limit, CancellationToken cancellationToken = default);
}
