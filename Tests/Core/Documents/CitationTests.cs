using System.Text.RegularExpressions;

namespace Throttle.Tests.Core.Documents;

/// <summary>Messages, alerts, packages and comments name pages of the manual as plain text, which no link check sees.</summary>
public sealed partial class CitationTests
{
    [Fact]
    public void Citations_InTheSources_LeadToAPageAndAHeading()
    {
        var citations = SourcesIn(Repository.Root)
            .SelectMany(file => Citation().Matches(File.ReadAllText(file)))
            .Select(citation => citation.Value)
            .ToHashSet(StringComparer.Ordinal);

        Assert.Contains("docs/operations.md#throttledown", citations);
        Assert.All(citations, AssertExists);
    }

    /// <summary>Installed copies cannot follow a rename.</summary>
    [Theory]
    [InlineData("aspnetcore")]
    [InlineData("command-line")]
    [InlineData("deploying")]
    [InlineData("grpc")]
    [InlineData("library")]
    [InlineData("limiters")]
    [InlineData("operations")]
    [InlineData("orleans")]
    [InlineData("rules")]
    [InlineData("settings")]
    [InlineData("sizing")]
    [InlineData("testing")]
    [InlineData("upgrading")]
    public void Page_ThatAReleaseCites_KeepsItsName(string page) => AssertExists($"docs/{page}.md");

    private static void AssertExists(string citation)
    {
        var parts = citation.Split('#');
        Assert.True(File.Exists(Path.Combine(Repository.Root, parts[0])), $"There is no {parts[0]}.");
        if (parts.Length > 1)
        {
            Assert.Contains(parts[1], Document.AnchorsOf(parts[0]));
        }
    }

    private static IEnumerable<string> SourcesIn(string folder)
    {
        var files = Directory.EnumerateFiles(folder)
            .Where(file => Path.GetExtension(file) is ".cs" or ".js" or ".md" or ".props" or ".service" or ".yaml");
        var folders = Directory.EnumerateDirectories(folder)
            .Where(inner => Path.GetFileName(inner) is not ("artifacts" or "bin" or "obj" or "node_modules" or ['.', ..]));
        return files.Concat(folders.SelectMany(SourcesIn));
    }

    [GeneratedRegex(@"(?<![\w/])docs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex Citation();
}
