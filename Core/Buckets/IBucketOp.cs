using System.ComponentModel;

namespace Throttle.Core.Buckets;

/// <summary>
/// An operation on one bucket, other than taking permits. The same code runs wherever the bucket is: in this process, in a grain, or in the
/// simulator. Operations are immutable.
/// </summary>
/// <typeparam name="TResult">The operation's result.</typeparam>
public interface IBucketOp<TResult>
{
    /// <summary>
    /// Whether running the operation twice has the same effect as running it once, so that it can be retried after a lost answer.
    /// </summary>
    bool IsRepeatable { get; }

    /// <summary>Runs the operation.</summary>
    /// <typeparam name="TState">The state of the bucket's limiter.</typeparam>
    /// <param name="bucket">The bucket. An unused bucket is created for the call, and stored only if it is not fresh afterwards.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    TResult Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct;

    /// <summary>Tells what storage must hold before the caller gets the result.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    OpEffect EffectOf(TResult result);

    /// <summary>The permits that the operation returned to the bucket; negative if it took some. Other regions are told about them.</summary>
    long ReturnedBy(TResult result) => 0;
}
