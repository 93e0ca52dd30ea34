namespace Throttle.Core.Audit;

/// <summary>An audit log that lists a change once, however often it is reported.</summary>
internal interface IIdempotentAuditLog
{
    /// <summary>Stores an entry unless the log has it; see <see cref="RecordedChanges.TryAdd"/>.</summary>
    ValueTask<bool> AddOnceAsync(AuditEntry entry, bool isRepeat);
}
