using System.Xml.Linq;

namespace Throttle.Tests.Core;

/// <summary>The project files of the solution.</summary>
internal static class ProjectFiles
{
    /// <summary>The folders of the projects that users get.</summary>
    public static IReadOnlyList<string> Shipped { get; } =
    [
        "Core", "Hosting", "AspNetCore", "Remote", "RuleFiles", "Admin", "Server", "Grains.Interfaces", "Grains", "Client",
        "Persistence.Redis", "Replicas", "Testing", "Silo", "Cli",
    ];

    /// <summary>The folders of the projects that one references.</summary>
    public static IEnumerable<string> ReferencedBy(string folder) =>
        Items(folder, "ProjectReference").Select(project => Path.GetFileName(Path.GetDirectoryName(project.Replace('\\', '/')))!);

    /// <summary>The items of one kind in the project file of a folder.</summary>
    public static IEnumerable<string> Items(string folder, string kind)
    {
        var file = Assert.Single(Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*.csproj"));
        return XDocument.Load(file).Descendants(kind).Select(item => item.Attribute("Include")!.Value);
    }
}
