using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a bucket with one steady rate, 24 bytes: its level at an instant.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct TokenBucketState
{
    // Two halves instead of an Int128, whose alignment would cost eight bytes for each bucket.
    private ulong _low;
    private long _high;

    internal TokenBucketState(Int128 level, long last)
    {
        Level = level;
        Last = last;
    }

    /// <summary>A level of 0 or more that fits in 64 bits.</summary>
    internal TokenBucketState(long level, long last) => (_low, _high, Last) = ((ulong)level, 0, last);

    /// <summary>The units in the bucket at <see cref="Last"/>. Negative when permits are reserved ahead.</summary>
    internal Int128 Level
    {
        readonly get => new(unchecked((ulong)_high), _low);
        set => (_high, _low) = unchecked(((long)(value >> 64), (ulong)value));
    }

    /// <summary>Reads the level where it is 0 or more and fits in 64 bits.</summary>
    internal readonly bool TryGetSmallLevel(out long level)
    {
        level = unchecked((long)_low);
        return _high == 0 && level >= 0;
    }

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }
}
