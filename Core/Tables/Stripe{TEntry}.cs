namespace Throttle.Core.Tables;

/// <summary>A part of a <see cref="StripedTable{TEntry}"/> with its own lock.</summary>
internal class Stripe<TEntry>
    where TEntry : struct
{
    public ReentrantSpinLock Lock { get; } = new();

    public BucketTable<TEntry> Table { get; } = new();

    /// <summary>The place at which the next partial sweep starts.</summary>
    public int Hand { get; set; }

    /// <summary>The bytes of keys that the rule's share has counted for this stripe.</summary>
    public long CountedKeys { get; set; }
}
