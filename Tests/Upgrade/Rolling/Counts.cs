using System.Collections.Concurrent;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Expected and found numbers. Each is compared by itself, so that two differences cannot cancel out in the printed sums.</summary>
internal sealed class Counts(string title)
{
    private const int MaxShown = 3;

    private readonly ConcurrentQueue<Count> _counts = new();

    /// <summary>Notes one comparison. The found number may exceed the expected one by <paramref name="slack"/>.</summary>
    public void Compare(string name, string subject, long expected, long found, long slack = 0) => _counts.Enqueue(new(name, subject, expected, expected + slack, found));

    public void Require(string name, string subject, bool isTrue) => Compare(name, subject, 1, isTrue ? 1 : 0);

    /// <returns>The number of differences.</returns>
    public int Print()
    {
        Console.WriteLine($"\n{title,-56}{"Checks",8}{"Expected",20}{"Found",12}{"Differ",8}");
        foreach (var row in _counts.GroupBy(count => count.Name).OrderBy(row => row.Key, StringComparer.Ordinal))
        {
            var expected = Range(row.Sum(count => count.Least), row.Sum(count => count.Most));
            Console.WriteLine($"  {row.Key,-54}{row.Count(),8:N0}{expected,20}{row.Sum(count => count.Found),12:N0}{row.Count(count => count.Differs),8:N0}");
            foreach (var count in row.Where(count => count.Differs).Take(MaxShown))
            {
                Console.WriteLine($"    {count.Subject}: expected {Range(count.Least, count.Most)}, found {count.Found:N0}");
            }
        }

        return _counts.Count(count => count.Differs);
    }

    private static string Range(long least, long most) => least == most ? $"{least:N0}" : $"{least:N0} to {most:N0}";

    private sealed record Count(string Name, string Subject, long Least, long Most, long Found)
    {
        public bool Differs => Found < Least || Found > Most;
    }
}
