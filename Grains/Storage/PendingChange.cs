using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;

namespace Throttle.Grains.Storage;

/// <summary>A change of a bucket in memory whose caller still waits for the answer.</summary>
/// <remarks>
/// A failed write takes back a grant, and an operation that sets <see cref="BucketRef{TState}.Undo"/>: a request with an id, a credit, a debit, a
/// refund, the reset of a rule's bucket, and a new factor. Any other change, such as a settlement, stays in memory until the next write stores it.
/// </remarks>
internal sealed class PendingChange
{
    private Grant _grant;
    private bool _isOfBalance;
    private BucketWaiter? _waiter;
    private IBucketOp<bool>? _undo;

    private PendingChange()
    {
    }

    /// <summary>The kind of write that must come before the answer.</summary>
    public OpEffect Effect { get; private init; } = OpEffect.SaveFirst;

    /// <summary>The permits that a request without an id has taken.</summary>
    public long Granted => _grant.Permits;

    /// <summary>The permits that other regions must learn of as taken; negative if they came back.</summary>
    public long Taken { get; private init; }

    /// <summary>Whether the change took permits for a request without an id. Nobody can ask for them again, so an abandoned one is undone.</summary>
    public bool IsGrant { get; private init; }

    /// <summary>Whether a failed write undoes the operation. Later calls may have relied on it, as the repetition of an id does.</summary>
    public bool HasUndo => _undo is not null;

    /// <summary>Whether the caller gave up while it waited for the write.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Whether a write has covered the change.</summary>
    public bool IsStored { get; set; }

    /// <summary>The reason why the change was not stored, or null.</summary>
    public Failure? Failure { get; set; }

    /// <summary>Whether a purge has ended the changed state. Undoing the change would then bring a part of that state back.</summary>
    public bool IsPurged { get; set; }

    /// <summary>Whether the change stays in memory if its write fails.</summary>
    public bool Stays => !IsGrant && !HasUndo;

    /// <summary>Permits that a bucket has granted. Those of a waiting caller are counted for other regions when it is served.</summary>
    public static PendingChange Of(Bucket bucket, in Grant grant, BucketWaiter? waiter = null) =>
        new() { IsGrant = true, _grant = grant, _isOfBalance = bucket.IsBalance, _waiter = waiter, Taken = waiter is null ? grant.Permits : 0 };

    /// <summary>The effect of an operation.</summary>
    public static PendingChange Of(OpEffect effect, long returned = 0, IBucketOp<bool>? undo = null) =>
        new() { Effect = effect, Taken = -returned, _undo = undo };

    /// <summary>Takes the change back, except for permits that may have refilled since.</summary>
    public void Undo(Bucket bucket, long now)
    {
        if (_undo is not null)
        {
            bucket.Run(_undo, now);
        }
        else if (_waiter is not null)
        {
            bucket.Leave(_waiter, now);
        }
        else if (_grant.Permits > 0)
        {
            bucket.Undo(_grant, _isOfBalance, now);
        }
    }
}
