namespace Throttle.Benchmarks.Measuring;

/// <summary>A document that contains each scenario's figures between two markers.</summary>
internal static class MarkdownFile
{
    private const string End = "<!-- end of benchmark -->";

    /// <summary>Whether a document has the marker of a scenario.</summary>
    public static bool HasPlace(FileInfo file, string scenario) => File.ReadAllText(file.FullName).Contains(StartOf(scenario), StringComparison.Ordinal);

    /// <summary>Replaces the text between a scenario's markers.</summary>
    /// <exception cref="FormatException">The document has no such markers.</exception>
    public static void Replace(FileInfo file, string scenario, string text)
    {
        var start = StartOf(scenario);
        var old = File.ReadAllText(file.FullName);
        var from = old.IndexOf(start, StringComparison.Ordinal);
        var to = from < 0 ? -1 : old.IndexOf(End, from, StringComparison.Ordinal);
        if (to < 0)
        {
            throw new FormatException($"{file.Name} has no place for '{scenario}'; add the lines '{start}' and '{End}'.");
        }

        File.WriteAllText(file.FullName, $"{old[..from]}{start}\n{text}\n{old[to..]}");
    }

    private static string StartOf(string scenario) => $"<!-- benchmark: {scenario} -->";
}
