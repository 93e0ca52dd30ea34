using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Fields;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>An operation that the owner of a bucket has received.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ReceivedOp
{
    private protected ReceivedOp()
    {
    }

    /// <summary>The operation.</summary>
    public abstract object Op { get; }

    /// <summary>Runs the operation, and writes its result.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="result">Receives the result.</param>
    /// <returns>What must be stored, and the number of permits that were returned.</returns>
    public abstract (OpEffect Effect, long Returned) Run(Bucket bucket, long now, PackWriter result);

    /// <summary>The same, and tells how to undo the operation if it cannot be stored.</summary>
    internal abstract (OpEffect Effect, long Returned) Run(Bucket bucket, long now, PackWriter result, OpContext context, out IBucketOp<bool>? undo);
}
