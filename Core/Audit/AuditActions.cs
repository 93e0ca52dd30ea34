using System.ComponentModel;

namespace Throttle.Core.Audit;

/// <summary>The kinds of change in an audit log, with the meaning of the values before and after.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AuditActions
{
    /// <summary>Another version of the rules came into force. The values are versions.</summary>
    public const string EditRules = "edit-rules";

    /// <summary>All buckets of a rule were ended. The values are versions of the rules.</summary>
    public const string Purge = "purge";

    /// <summary>A key or a pattern of keys got another limit. The values are limits with their ends.</summary>
    public const string SetOverride = "set-override";

    /// <summary>The override of a key or a pattern was removed. The value before is its limit with its end.</summary>
    public const string RemoveOverride = "remove-override";

    /// <summary>A bucket was made new. The values are remaining permits.</summary>
    public const string Reset = "reset";

    /// <summary>Permits were added to a prepaid bucket. The values are balances.</summary>
    public const string Credit = "credit";

    /// <summary>Permits were taken out of a prepaid bucket. The values are balances, which can be negative.</summary>
    public const string Debit = "debit";

    /// <summary>The factor of an adaptive bucket was set. The values are factors.</summary>
    public const string SetFactor = "set-factor";

    /// <summary>Permits were given back without a proof that the caller had taken them. The values are remaining permits.</summary>
    public const string Return = "return";

    /// <summary>A customer was erased. The entry does not name it. The values are the numbers of its buckets and overrides.</summary>
    public const string Erase = "erase";

    /// <summary>All dead letters of a key or a rule were retried. The value before is their number.</summary>
    public const string RetryFailed = "retry-failed";

    /// <summary>All dead letters of a key or a rule were deleted. The value before is their number.</summary>
    public const string RemoveFailed = "remove-failed";

    /// <summary>The waiting items of a queue were cancelled. The value before is their number.</summary>
    public const string ClearQueue = "clear-queue";
}
