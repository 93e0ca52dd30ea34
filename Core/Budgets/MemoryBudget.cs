namespace Throttle.Core.Budgets;

/// <summary>Divides the memory of the process among everything that callers can make grow; docs/sizing.md has the list.</summary>
internal static class MemoryBudget
{
    private const int UsualKeyLength = 128;

    // The runtime, Orleans and the web server need this much before the first request.
    private const long Reserved = 32 << 20;

    /// <summary>The bytes that the heap may have. The runtime derives them from the limit of the container or the machine.</summary>
    public static long Heap { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The bytes to divide.</summary>
    public static long Total => Math.Max(Heap - Reserved, Heap / 4);

    /// <summary>The bytes of the <see cref="BucketMemory"/>.</summary>
    public static long ForBuckets => Total / 3 * 2;

    /// <summary>The bytes for each table whose bound makes calls fail, such as queued work, connections or overrides.</summary>
    public static long ForTable => Total / 8;

    /// <summary>The bytes for each table that can forget entries instead.</summary>
    public static long ForCache => Total / 32;

    /// <summary>The default for the connections of a protocol, and for open requests.</summary>
    public static int Clients => FitTable(10_000, bytesEach: 8 * 1024);

    /// <summary>Returns how many entries fit into <see cref="ForTable"/>, up to a maximum.</summary>
    public static int FitTable(int most, int bytesEach) => (int)Math.Min(most, ForTable / bytesEach);

    /// <summary>Returns how many entries fit into <see cref="ForCache"/>, up to a maximum.</summary>
    public static int FitCache(int most, int bytesEach) => (int)Math.Min(most, ForCache / bytesEach);

    /// <summary>Returns the number of usual entries that one with this key counts as.</summary>
    public static int PlacesOf(string key) => 1 + (key.Length / UsualKeyLength);
}
