using System.Text.RegularExpressions;

namespace Throttle.Tests.Core.Documents;

/// <summary>Messages, alerts, packages and comments name pages of the manual as plain text, which no link check sees.</summary>
public sealed partial class CitationTests
{
    [Fact]
    public void Citations_InTheSources_LeadToAPageAndAHeading()
    {
        var citations = Repository.ListFiles()
            .Where(file => Path.GetExtension(file) is ".cs" or ".js" or ".md" or ".props" or ".service" or ".yaml")
            .SelectMany(file => Citation().Matches(Document.Read(file)))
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

    /// <summary>A citation starts at the project's folder, like a link in the README.</summary>
    private static void AssertExists(string citation) => Document.AssertLink("README.md", citation);

    [GeneratedRegex(@"(?<![\w/])docs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex Citation();
}
