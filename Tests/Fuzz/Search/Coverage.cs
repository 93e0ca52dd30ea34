using System.Runtime.InteropServices;
using SharpFuzz.Common;

namespace Throttle.Tests.Fuzz.Search;

/// <summary>
/// The parts of the product's code that inputs have reached. Instrumented code counts each step from one branch to the next in a map, which
/// is memory of this process. A step that runs more often than before is also new, in powers of two.
/// </summary>
internal static unsafe class Coverage
{
    private const int Size = 1 << 16;

    // The bit n of a step is set once an input has taken the step 2ⁿ times or more, but less than twice as often.
    private static readonly byte[] Seen = new byte[Size];

    private static Span<byte> Map => new(Trace.SharedMem, Size);

    /// <summary>The steps between branches that were taken at least once.</summary>
    public static int Edges { get; private set; }

    /// <summary>Creates the map. Instrumented code fails before this call.</summary>
    public static void Start() => Trace.SharedMem = (byte*)NativeMemory.AllocZeroed(Size);

    /// <summary>Begins with another input.</summary>
    public static void Clear()
    {
        Map.Clear();
        Trace.PrevLocation = 0;
    }

    /// <summary>Returns what the input is the first to reach, and remembers it.</summary>
    public static List<(int Step, byte Count)> TakeNew()
    {
        var found = new List<(int Step, byte Count)>();
        var map = Map;
        for (var at = Next(map, 0); at < Size; at = Next(map, at + 1))
        {
            var count = CountOf(map[at]);
            if ((Seen[at] & count) == 0)
            {
                Edges += Seen[at] == 0 ? 1 : 0;
                Seen[at] |= count;
                found.Add((at, count));
            }
        }

        return found;
    }

    /// <summary>Whether the input reaches all of this.</summary>
    public static bool Has(List<(int Step, byte Count)> steps)
    {
        foreach (var (step, count) in steps)
        {
            if (Map[step] == 0 || CountOf(Map[step]) != count)
            {
                return false;
            }
        }

        return true;
    }

    private static int Next(Span<byte> map, int from) => map[from..].IndexOfAnyExcept((byte)0) is >= 0 and var step ? from + step : Size;

    private static byte CountOf(byte times) => (byte)(1 << int.Log2(times));
}
