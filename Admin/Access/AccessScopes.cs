namespace Throttle.Server.Access;

/// <summary>The operations that a token allows.</summary>
[Flags]
public enum AccessScopes
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>Take permits and look at them, hand over work, and correct what the caller itself has taken.</summary>
    Ask = 1,

    /// <summary>Give permits back without a proof that the caller has taken them, credit and debit balances, and cancel work.</summary>
    Refund = 2,

    /// <summary>See rules, overrides, buckets, usage, metrics and the audit log.</summary>
    Read = 4,

    /// <summary>Change rules and overrides, and reset buckets.</summary>
    Edit = 8,

    /// <summary>All other scopes, and moving a virtual clock.</summary>
    Admin = 31,
}
