using System.ComponentModel;
using Throttle.Core.Rules;

namespace Throttle.Core.Audit;

/// <summary>One change that somebody made with the rights of an administrator.</summary>
/// <param name="At">The instant of the change.</param>
/// <param name="Author">The name of the person, the token or the program.</param>
/// <param name="Action">The kind of change; see <see cref="AuditActions"/>.</param>
/// <param name="Rule">The id of the rule; null if the change affected all rules.</param>
/// <param name="Key">The key of the bucket; null if the change affected no single bucket.</param>
/// <param name="Before">The value before the change; null if it is not known.</param>
/// <param name="After">The value after the change.</param>
/// <param name="Comment">The reason, or null.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditEntry(
    DateTimeOffset At, string Author, string Action, string? Rule, string? Key, string? Before, string? After, string? Comment)
{
    /// <summary>The same in all reports of one change; see <see cref="RecordedChanges"/>. Empty if the change is reported only once.</summary>
    internal Guid Identity { get; init; }

    /// <summary>Returns the entry without key and comment if it concerns the customer, and otherwise the same object.</summary>
    internal AuditEntry Without(CustomerKeys customer) =>
        customer.IsNamedBy(Rule, Key) ? this with { Key = IErasure.ErasedKey, Comment = null, Identity = Guid.Empty } : this;
}
