using Throttle.Core.Buckets;
using Throttle.Core.Fields;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>The wire format of one operation. Never reorder its numbers and texts; add new ones at the end.</summary>
/// <remarks>
/// A caller ignores further numbers of a result. An owner refuses an operation with further numbers, so these are sent only to a cluster that
/// reads them (see <c>ClusterFormat</c>), or by a caller that falls back to the shorter form.
/// </remarks>
internal abstract class OpRow(string name, Type type)
{
    /// <summary>The name of the operation on the wire.</summary>
    public string Name => name;

    /// <summary>The type of the operation.</summary>
    public Type Type => type;

    public abstract ReceivedOp Read(PackReader pack);
}

/// <inheritdoc/>
internal abstract class OpRow<TResult>(string name, Type type) : OpRow(name, type)
{
    public abstract void Write(IBucketOp<TResult> op, PackWriter pack);

    public abstract void WriteResult(TResult result, PackWriter pack);

    public abstract TResult ReadResult(PackReader pack);
}

/// <inheritdoc/>
/// <param name="name">The name of the operation on the wire.</param>
/// <param name="write">Writes the operation.</param>
/// <param name="read">Reads the operation, and throws if a part is out of range.</param>
/// <param name="writeResult">Writes the result.</param>
/// <param name="readResult">Reads the result.</param>
internal sealed class OpRow<TOp, TResult>(
    string name,
    Action<TOp, PackWriter> write,
    Func<PackReader, TOp> read,
    Action<TResult, PackWriter> writeResult,
    Func<PackReader, TResult> readResult) : OpRow<TResult>(name, typeof(TOp))
    where TOp : class, IBucketOp<TResult>
{
    public override ReceivedOp Read(PackReader pack) => new Received(read(pack), writeResult);

    public override void Write(IBucketOp<TResult> op, PackWriter pack) => write((TOp)op, pack);

    public override void WriteResult(TResult result, PackWriter pack) => writeResult(result, pack);

    public override TResult ReadResult(PackReader pack) => readResult(pack);

    private sealed class Received(TOp op, Action<TResult, PackWriter> writeResult) : ReceivedOp
    {
        public override object Op => op;

        public override (OpEffect Effect, long Returned) Run(Bucket bucket, long now, PackWriter result) => Run(bucket, now, result, default, out _);

        internal override (OpEffect Effect, long Returned) Run(Bucket bucket, long now, PackWriter result, OpContext context, out IBucketOp<bool>? undo)
        {
            var answer = bucket.Run(op, now, context, out undo);
            writeResult(answer, result);
            return (op.EffectOf(answer), op.ReturnedBy(answer));
        }
    }
}
