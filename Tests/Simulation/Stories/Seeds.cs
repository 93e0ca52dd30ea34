using System.Globalization;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Ranges of seeds with commas between them. A range is 1-40, 17, or 17- for all that follow.</summary>
internal readonly struct Seeds(params (ulong First, ulong Last)[] ranges)
{
    public static Seeds Parse(string text) => new([.. text.Split(',').Select(ParseRange)]);

    public IEnumerator<ulong> GetEnumerator()
    {
        foreach (var (first, last) in ranges)
        {
            for (var seed = first; seed < last; seed++)
            {
                yield return seed;
            }

            yield return last;
        }
    }

    public override string ToString() => string.Join(',', ranges.Select(range => range.Last == ulong.MaxValue ? $"{range.First}-" : $"{range.First}-{range.Last}"));

    private static (ulong First, ulong Last) ParseRange(string text)
    {
        var parts = text.Split('-');
        var isRange = parts.Length is 1 or 2 && ulong.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out _);
        var last = ulong.MaxValue;
        if (!isRange || (parts is [_, { Length: > 0 } end] && !ulong.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out last)))
        {
            throw new FormatException($"'{text}' is no range of seeds; use a number such as 17, a range such as 1-40, or 1- for all that follow.");
        }

        var first = ulong.Parse(parts[0], CultureInfo.InvariantCulture);
        return first <= last ? (first, parts.Length == 1 ? first : last) : throw new FormatException($"The range '{text}' ends before it starts; use {last}-{first}.");
    }
}
