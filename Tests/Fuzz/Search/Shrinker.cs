namespace Throttle.Tests.Fuzz.Search;

/// <summary>Makes inputs smaller.</summary>
internal static class Shrinker
{
    private const int MaxTries = 4_000;

    /// <summary>Leaves out as much of an input as possible, large parts first.</summary>
    /// <param name="input">The input.</param>
    /// <param name="isAsGood">Whether a shorter input still does the same.</param>
    public static byte[] Shrink(byte[] input, Func<byte[], bool> isAsGood)
    {
        var tries = 0;
        for (var length = Math.Max(1, input.Length / 2); ; length /= 2)
        {
            for (var at = 0; at < input.Length && tries < MaxTries; tries++)
            {
                byte[] shorter = [.. input[..at], .. input[Math.Min(input.Length, at + length)..]];
                if (isAsGood(shorter))
                {
                    input = shorter;
                }
                else
                {
                    at += length;
                }
            }

            if (length <= 1 || tries >= MaxTries)
            {
                return input;
            }
        }
    }
}
