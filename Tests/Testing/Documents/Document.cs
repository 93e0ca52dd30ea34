using System.Text.RegularExpressions;

namespace Throttle.Testing;

/// <summary>The documents of the project, by their paths from its folder.</summary>
public static partial class Document
{
    private const string WriteVariable = "THROTTLE_WRITE_DOCUMENTS";

    /// <summary>Every Markdown file of the project.</summary>
    public static IEnumerable<string> All() => Repository.ListFiles().Where(path => Path.GetExtension(path) is ".md");

    /// <summary>The documents that describe the present. A decision and the changelog describe the day on which they were written.</summary>
    public static IEnumerable<string> OfToday() =>
        All().Where(path => !path.StartsWith("docs/decisions/", StringComparison.Ordinal) && !string.Equals(path, "CHANGELOG.md", StringComparison.Ordinal));

    /// <summary>The text of a document.</summary>
    public static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));

    /// <summary>Fails when a document is not this text. With the variable THROTTLE_WRITE_DOCUMENTS it writes the text instead.</summary>
    /// <param name="path">The document.</param>
    /// <param name="expected">The text that it should have.</param>
    /// <param name="difference">The first difference, for the failure.</param>
    public static void Expect(string path, string expected, string difference)
    {
        if (!string.Equals(Read(path), expected, StringComparison.Ordinal))
        {
            RequireWriting(path, difference);
            File.WriteAllText(Path.Combine(Repository.Root, path), expected);
        }
    }

    /// <summary>Fails unless the variable THROTTLE_WRITE_DOCUMENTS says that files which differ are written anew.</summary>
    /// <param name="path">The file that differs.</param>
    /// <param name="difference">The first difference, for the failure.</param>
    internal static void RequireWriting(string path, string difference) => Assert.True(
        Environment.GetEnvironmentVariable(WriteVariable) is { Length: > 0 },
        $"{path} is out of date. To write it anew, run this test with {WriteVariable}=1, and read the difference.\n{difference}");

    /// <summary>The links of a document, except those in code.</summary>
    public static IEnumerable<string> LinksOf(string path) =>
        Link().Matches(Code().Replace(Read(path), "")).Select(link => link.Groups[1].Value);

    /// <summary>Fails unless a link in a document leads to a file, and to a heading if it names one.</summary>
    public static void AssertLink(string path, string link)
    {
        ArgumentNullException.ThrowIfNull(link);
        var parts = link.Split('#');
        var target = parts[0].Length == 0 ? path : Path.Combine(Path.GetDirectoryName(path)!, Uri.UnescapeDataString(parts[0]));
        Assert.True(Path.Exists(Path.Combine(Repository.Root, target)), $"The link {link} leads to no file.");
        Assert.True(parts.Length == 1 || AnchorsOf(target).Contains(parts[1]), $"The link {link} leads to no heading.");
    }

    /// <summary>The anchors of a document's headings, as GitHub makes them.</summary>
    public static IReadOnlySet<string> AnchorsOf(string path)
    {
        var anchors = new HashSet<string>(StringComparer.Ordinal);
        foreach (Match heading in Heading().Matches(Fence().Replace(Read(path), "")))
        {
            var anchor = NotInAnchors().Replace(heading.Groups[1].Value.Trim().ToLowerInvariant(), "").Replace(' ', '-');
            for (var name = anchor; !anchors.Add(name);)
            {
                name = $"{anchor}-{anchors.Count(other => other.StartsWith(anchor, StringComparison.Ordinal))}";
            }
        }

        return anchors;
    }

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex("```.*?```|`[^`\n]*`", RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex Fence();

    [GeneratedRegex("^#{1,6} (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInAnchors();
}
