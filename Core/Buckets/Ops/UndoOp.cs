namespace Throttle.Core.Buckets.Ops;

/// <summary>Takes back a change that its owner could not store. Later changes are taken back first.</summary>
internal abstract record UndoOp : IBucketOp<bool>
{
    public bool IsRepeatable => false;

    public bool Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        Undo(ref bucket);
        return true;
    }

    public OpEffect EffectOf(bool result) => OpEffect.SaveLater;

    protected abstract void Undo<TState>(ref BucketRef<TState> bucket)
        where TState : struct;

    /// <summary>Takes back a request with an id.</summary>
    public sealed record OfRequest(Guid Id) : UndoOp
    {
        protected override void Undo<TState>(ref BucketRef<TState> bucket) => bucket.TakeBack(Id);
    }

    /// <summary>Takes back a change of the balance, with its receipt. The ids are those that the state had before.</summary>
    public sealed record OfBalance(Guid Id, long Added, Guid[]? Ids) : UndoOp
    {
        /// <summary>The initial permits of the plan under which the change began the balance; null if it was in use before.</summary>
        public long? Initial { get; init; }

        protected override void Undo<TState>(ref BucketRef<TState> bucket) => bucket.TakeBack(this);
    }

    /// <summary>Takes back a refund to a limit that refills, which may have had room for only some of the permits.</summary>
    public sealed record OfRefund(Guid Id, long Returned, long ReturnedToResting) : UndoOp
    {
        /// <summary>The instant at which the permits were used, in ticks.</summary>
        public required long GrantedAt { get; init; }

        /// <summary>The permits that the refund took out of a booking.</summary>
        public long Unbooked { get; init; }

        /// <summary>
        /// The state before and after the refund, if a charge of whole permits may not restore it. A window may count use beyond a lowered limit,
        /// and a bucket that became full lacked a fraction of a permit.
        /// </summary>
        public (object Limiter, byte[] Before, byte[] After)? Saved { get; init; }

        protected override void Undo<TState>(ref BucketRef<TState> bucket) => bucket.TakeBack(this);
    }

    /// <summary>Takes back a change, and puts back the entries of the ledger that it has replaced.</summary>
    public sealed record WithEntries(UndoOp Change, LedgerEntry?[] Replaced) : UndoOp
    {
        protected override void Undo<TState>(ref BucketRef<TState> bucket)
        {
            Change.Undo(ref bucket);
            bucket.Restore(Replaced.OfType<LedgerEntry>());
        }
    }

    /// <summary>Goes back to a saved state.</summary>
    public sealed record OfState(object Limiter, byte[] State, Ledger? Ledger, object? Bookings) : UndoOp
    {
        protected override void Undo<TState>(ref BucketRef<TState> bucket) => bucket.Rewind(this);
    }
}
