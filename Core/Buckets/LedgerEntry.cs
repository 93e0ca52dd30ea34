namespace Throttle.Core.Buckets;

/// <summary>A request or a receipt, which a bucket remembers by its id.</summary>
/// <param name="Id">Part of the hash of the id.</param>
/// <param name="EndsAt">The instant at which the lifetime of the id ends, in ticks.</param>
internal abstract record LedgerEntry(Guid Id, long EndsAt)
{
    /// <summary>The instant by which the entry is forgotten, in ticks.</summary>
    public virtual long ForgottenAt => EndsAt;

    /// <summary>The instant at which the entry expires or is forgotten, in ticks.</summary>
    public virtual long DueAt => EndsAt;
}
