using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Throttle.Client.Buckets;

/// <summary>Lends the ids of receipts to the returns of this process. Safe for concurrent use.</summary>
/// <remarks>
/// A later return to the same bucket gets the same id again. So a bucket keeps only as many receipts as returns were under way at once,
/// and a flood of refused requests cannot fill the rule's room for ids.
/// </remarks>
internal sealed class ReceiptPool
{
    private readonly Guid _base = Guid.NewGuid();
    private readonly Lock _lock = new();
    private readonly Dictionary<GrainId, Numbers> _byBucket = [];

    /// <summary>Returns an id that no other return to the bucket has until it is disposed.</summary>
    public Rental Rent(GrainId bucket)
    {
        lock (_lock)
        {
            var numbers = CollectionsMarshal.GetValueRefOrAddDefault(_byBucket, bucket, out _) ??= new();
            if (!numbers.Free.TryPop(out var number))
            {
                number = numbers.Count++;
            }

            return new(this, bucket, number);
        }
    }

    private Guid IdOf(int number)
    {
        var bytes = _base.ToByteArray();
        BinaryPrimitives.WriteInt32LittleEndian(bytes, number);
        return new(bytes);
    }

    private void GiveBack(GrainId bucket, int number)
    {
        lock (_lock)
        {
            var numbers = _byBucket[bucket];
            numbers.Free.Push(number);
            if (numbers.Free.Count == numbers.Count)
            {
                _byBucket.Remove(bucket);
            }
        }
    }

    /// <summary>The id of one return.</summary>
    public readonly struct Rental(ReceiptPool pool, GrainId bucket, int number) : IDisposable
    {
        public Guid Id => pool.IdOf(number);

        public void Dispose() => pool.GiveBack(bucket, number);
    }

    private sealed class Numbers
    {
        public Stack<int> Free { get; } = new();

        public int Count { get; set; }
    }
}
