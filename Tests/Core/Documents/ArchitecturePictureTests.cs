using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Core.Documents;

/// <summary>The picture in docs/architecture.md is drawn from the project files.</summary>
public sealed partial class ArchitecturePictureTests
{
    private const string Path = "docs/architecture.md";

    [Fact]
    public void Picture_OfTheProjects_ShowsTheirReferences()
    {
        var picture = new StringBuilder("```mermaid\nflowchart TD\n");
        foreach (var project in ProjectFiles.Shipped)
        {
            foreach (var used in DirectlyUsedBy(project).Order(StringComparer.Ordinal))
            {
                picture.Append(CultureInfo.InvariantCulture, $"    {project} --> {used}\n");
            }
        }

        var document = Document.Read(Path);
        Document.Expect(Path, Picture().Replace(document, $"{picture}```", 1), $"The picture should be:\n{picture}```");
    }

    /// <summary>The projects that one references, except those that it also reaches through another one.</summary>
    private static IEnumerable<string> DirectlyUsedBy(string project)
    {
        var references = ProjectFiles.ReferencedBy(project).ToList();
        return references.Where(used => !references.Exists(other => AllUsedBy(other).Contains(used, StringComparer.Ordinal)));
    }

    private static IEnumerable<string> AllUsedBy(string project) =>
        ProjectFiles.ReferencedBy(project).SelectMany(used => AllUsedBy(used).Prepend(used));

    [GeneratedRegex("```mermaid\nflowchart.*?```", RegexOptions.Singleline)]
    private static partial Regex Picture();
}
