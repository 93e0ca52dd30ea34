using System.Text.RegularExpressions;
using Throttle.Core;

namespace Throttle.Tests.Core;

/// <summary>Dependencies point inward.</summary>
public sealed class ArchitectureTests
{
    [Fact]
    public void Core_ReferencesNothingButDotNet() =>
        Assert.All(
            typeof(IThrottle).Assembly.GetReferencedAssemblies(),
            reference => Assert.Matches("^(System|Microsoft.Win32|netstandard)", reference.Name));

    /// <summary>These projects reference neither Orleans nor anything further out than themselves.</summary>
    [Theory]
    [InlineData("Core", "")]
    [InlineData("Hosting", "Core")]
    [InlineData("AspNetCore", "Core Hosting")]
    [InlineData("Remote", "Core Hosting")]
    [InlineData("RuleFiles", "Core Hosting")]
    [InlineData("Admin", "AspNetCore Core Hosting RuleFiles")]
    [InlineData("Server", "Admin AspNetCore Core Hosting RuleFiles")]
    [InlineData("Cli", "Silo Server Core")]
    public void Project_ReferencesOnlyInward(string folder, string projects)
    {
        var expected = projects.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal);
        Assert.Equal(expected, ProjectFiles.ReferencedBy(folder).Order(StringComparer.Ordinal));
        Assert.DoesNotContain(ProjectFiles.Items(folder, "PackageReference"), package => package.StartsWith("Microsoft.Orleans.", StringComparison.Ordinal));
    }

    [Fact]
    public void Hosting_NeedsOnlyTheRuntime()
    {
        Assert.Empty(ProjectFiles.Items("Hosting", "FrameworkReference"));
        Assert.Empty(ProjectFiles.Items("Hosting", "PackageReference"));
    }

    [Fact]
    public void AspNetCore_UsesNoPackage() => Assert.Empty(ProjectFiles.Items("AspNetCore", "PackageReference"));

    [Fact]
    public void Admin_UsesNoPackage() => Assert.Empty(ProjectFiles.Items("Admin", "PackageReference"));

    [Fact]
    public void RuleFiles_NeedNoAspNetCore() => Assert.Empty(ProjectFiles.Items("RuleFiles", "FrameworkReference"));

    [Fact]
    public void Limiters_KnowNoClockNoEngineAndNoRules()
    {
        var folder = Path.Combine(Repository.Root, "Core", "Limiters");
        var files = Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        Assert.All(files, file =>
        {
            var text = File.ReadAllText(file);
            Assert.DoesNotContain("TimeProvider", text, StringComparison.Ordinal);
            Assert.DoesNotMatch(@"\bThrottle\.Core\.(?!Limiters\b|Fields\b|Time\b)", text);
            Assert.DoesNotMatch(@"\b(double|float)\b", text);
        });
    }

    /// <summary>Internal types change freely, so only assemblies that are built and released together may use them.</summary>
    [Fact]
    public void Projects_ThatAreShipped_ShareInternalsOnlyWithinTheRelease()
    {
        foreach (var folder in ProjectFiles.Shipped)
        {
            Assert.All(
                ProjectFiles.Items(folder, "InternalsVisibleTo").Except(ProjectFiles.Shipped.Select(name => name == "Cli" ? "throttle" : $"Throttle.{name}"), StringComparer.Ordinal),
                assembly => Assert.Matches(@"^Throttle\.(Tests\.\w+|Testing|Benchmarks)$", assembly));
        }
    }

    /// <summary>The namespaces of a project use one another in one direction, by their using directives.</summary>
    [Theory]
    [InlineData("Core")]
    [InlineData("Hosting")]
    [InlineData("AspNetCore")]
    [InlineData("Remote")]
    [InlineData("Admin")]
    [InlineData("Server")]
    [InlineData("Grains.Interfaces")]
    [InlineData("Grains")]
    [InlineData("Client")]
    [InlineData("Cli")]
    [InlineData("Silo")]
    [InlineData("Replicas")]
    public void Namespaces_OfAProject_FormNoCircle(string folder)
    {
        var uses = UsesOf(folder);
        Assert.NotEmpty(uses);
        var open = uses.Keys.ToHashSet(StringComparer.Ordinal);

        // Whoever uses nobody that is still open can be put aside; what is left at the end are circles.
        while (open.RemoveWhere(name => !uses[name].Overlaps(open)) > 0)
        {
        }

        Assert.True(open.Count == 0, $"{folder} has a circle among {string.Join(", ", open.Order(StringComparer.Ordinal))}.");
    }

    [Fact]
    public void Sources_ThatProjectsLink_AreInShared()
    {
        var linked = ProjectFiles.Shipped.SelectMany(folder => ProjectFiles.Items(folder, "Compile")).ToList();

        Assert.NotEmpty(linked);
        Assert.All(linked, pattern => Assert.StartsWith("../Shared/Messages/", pattern, StringComparison.Ordinal));
    }

    private static Dictionary<string, HashSet<string>> UsesOf(string folder)
    {
        var uses = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (var file in SourcesOf(folder))
        {
            var text = File.ReadAllText(file);
            if (Regex.Match(text, @"^namespace (Throttle[\w.]*);", RegexOptions.Multiline) is { Success: true } own)
            {
                uses.TryAdd(own.Groups[1].Value, new(StringComparer.Ordinal));
                uses[own.Groups[1].Value].UnionWith(
                    Regex.Matches(text, @"^using (?:static )?([\w.]+);", RegexOptions.Multiline).Select(m => m.Groups[1].Value));
            }
        }

        foreach (var (name, used) in uses)
        {
            used.Remove(name);
            used.IntersectWith(uses.Keys);
        }

        return uses;
    }

    private static IEnumerable<string> SourcesOf(string folder)
    {
        var linked = ProjectFiles.Items(folder, "Compile").Select(pattern => Path.GetDirectoryName(pattern)!);
        return linked.Append(".")
            .SelectMany(part => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder, part), "*.cs", SearchOption.AllDirectories))
            .Where(file => !file.Contains($"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}", StringComparison.Ordinal));
    }
}
