namespace Throttle.Core.Buckets.Ops;

/// <summary>The reason for a <see cref="WithdrawOp"/>. These numbers travel.</summary>
internal enum WithdrawCause
{
    /// <summary>A failure, in a message of format 2.</summary>
    NotSaid = 0,

    /// <summary>The call failed. The withdrawal can come much later, so permits that may have refilled since stay taken.</summary>
    Failed = 1,

    /// <summary>Another rule has just refused the call. All permits come back.</summary>
    Refused = 2,

    /// <summary>The caller has missed its instant. A silo of 0.4.0 takes this for a failure.</summary>
    Overdue = 3,
}
