namespace Throttle.Tests.Core.Documents;

/// <summary>Links in documents lead somewhere.</summary>
public sealed class LinkTests
{
    public static TheoryData<string> Documents() => [.. Document.All()];

    [Theory]
    [MemberData(nameof(Documents))]
    public void Link_WithinTheProject_LeadsToAFileAndAHeading(string path)
    {
        foreach (var link in Document.LinksOf(path).Where(link => !link.Contains("://", StringComparison.Ordinal)))
        {
            Document.AssertLink(path, link);
        }
    }

    [Fact]
    public void Index_LinksEveryDocument()
    {
        var linked = Document.LinksOf("docs/index.md").Select(link => $"docs/{link}").ToHashSet(StringComparer.Ordinal);
        var documents = Document.All().Where(path => path.StartsWith("docs/", StringComparison.Ordinal) && path.Count(c => c == '/') == 1);
        Assert.Equal(["docs/index.md"], documents.Except(linked, StringComparer.Ordinal));
    }

    [Fact]
    public void TableOfContents_ListsEveryPage()
    {
        var contents = Document.Read("docs/toc.yml");
        var pages = Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md");
        Assert.All(pages, page => Assert.Contains($"href: {Path.GetFileName(page)}\n", contents, StringComparison.Ordinal));
    }

    [Fact]
    public void IndexOfDecisions_LinksEveryDecision()
    {
        var decisions = Document.All().Where(path => path.StartsWith("docs/decisions/", StringComparison.Ordinal)).Select(path => path.Split('/')[^1]);
        Assert.Equal(["README.md"], decisions.Except(Document.LinksOf("docs/decisions/README.md"), StringComparer.Ordinal));
    }
}
