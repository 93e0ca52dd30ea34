using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Fields;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>The wire form of an operation on a bucket. Its row in <see cref="OpRows"/> defines the order of the numbers.</summary>
/// <param name="Name">The name of the operation.</param>
/// <param name="Numbers">Its numbers.</param>
/// <param name="Texts">Its texts.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.OpWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OpWire(
    [property: Id(0)] string Name,
    [property: Id(1)] long[] Numbers,
    [property: Id(2)] string?[] Texts)
{
    /// <summary>Converts an operation to its wire form.</summary>
    /// <exception cref="ArgumentException">The operation cannot be sent.</exception>
    public static OpWire From<TResult>(IBucketOp<TResult> op)
    {
        var row = OpRows.Of(op);
        var pack = new PackWriter();
        row.Write(op, pack);
        return new(row.Name, pack.Numbers, pack.Texts);
    }

    /// <summary>Converts the wire form back to an operation.</summary>
    /// <exception cref="ArgumentException">A part of the operation is out of range.</exception>
    /// <exception cref="FormatException">This version does not know the operation.</exception>
    public ReceivedOp ToOp()
    {
        var pack = new PackReader(Numbers, Texts);
        var op = OpRows.Named(Name).Read(pack);
        pack.End();
        return op;
    }
}
