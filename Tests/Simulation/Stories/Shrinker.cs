namespace Throttle.Tests.Simulation.Stories;

/// <summary>Makes a story with a broken promise short, by leaving out steps as long as a promise is still broken.</summary>
/// <param name="isBroken">Runs the steps at these places, and returns whether a promise is broken.</param>
internal sealed class Shrinker(Func<int[], bool> isBroken)
{
    /// <summary>Returns the places of the steps that are needed.</summary>
    public int[] Shrink(int steps)
    {
        int[] kept = [.. Enumerable.Range(0, steps)];
        for (var size = kept.Length / 2; size > 0; size = size == 1 && TryWithout(ref kept, 1) ? 1 : size / 2)
        {
            while (size > 1 && TryWithout(ref kept, size))
            {
            }
        }

        return kept;
    }

    /// <summary>Leaves out each part of this size that is not needed.</summary>
    /// <returns>Whether anything was left out.</returns>
    private bool TryWithout(ref int[] kept, int size)
    {
        var before = kept.Length;
        for (var from = kept.Length - size; from > -size; from -= size)
        {
            var (begin, end) = (Math.Max(0, from), Math.Max(0, from + size));
            int[] rest = [.. kept[..begin], .. kept[end..]];
            if (isBroken(rest))
            {
                kept = rest;
            }
        }

        return kept.Length < before;
    }
}
