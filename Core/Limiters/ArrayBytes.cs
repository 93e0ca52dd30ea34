using System.Runtime.CompilerServices;

namespace Throttle.Core.Limiters;

/// <summary>Measures the arrays of states.</summary>
internal static class ArrayBytes
{
    private const int Header = 24;

    /// <summary>Returns the size of an array on the heap; 0 for null.</summary>
    public static long Of<T>(T[]? array) => array is null ? 0 : Header + (array.LongLength * Unsafe.SizeOf<T>());
}
