using System.Runtime.CompilerServices;

namespace Throttle.Core.Budgets;

/// <summary>Divides the memory of the process among everything that callers can make grow; docs/sizing.md has the list.</summary>
internal static class MemoryBudget
{
    private const int ArrayHeader = 24;

    // The runtime, Orleans and the web server need this much before the first request.
    private const long Reserved = 32 << 20;

    /// <summary>The bytes that the heap may have. The runtime derives them from the limit of the container or the machine.</summary>
    public static long Heap { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The bytes to divide.</summary>
    public static long Total => Math.Max(Heap - Reserved, Heap / 4);

    /// <summary>The bytes of the <see cref="BucketMemory"/>.</summary>
    public static long ForBuckets => Total / 3 * 2;

    /// <summary>The bytes for queued work.</summary>
    public static long ForQueues => Total / 8;

    /// <summary>Returns the size of an array on the heap; 0 for null.</summary>
    public static long BytesOf<T>(T[]? array) => array is null ? 0 : ArrayHeader + (array.LongLength * Unsafe.SizeOf<T>());
}
