using System.ComponentModel;

namespace Throttle.Core.Audit;

/// <summary>Some entries of an audit log.</summary>
/// <param name="Entries">The entries, the newest first.</param>
/// <param name="Next">The place at which the next page begins; null on the last page.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditPage(IReadOnlyList<AuditEntry> Entries, long? Next);
