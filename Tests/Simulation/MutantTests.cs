using System.Text.RegularExpressions;
using Throttle.Tests.Simulation.Mutants;

namespace Throttle.Tests.Simulation;

public sealed partial class MutantTests
{
    /// <summary>Otherwise the command <c>mutants</c> would fail after a change of the code.</summary>
    [Fact]
    public void Mutants_InTheSources_ReplaceATextThatOccursOnce()
    {
        var mutants = Mutant.Read(Path.Combine(Repository.Root, "Tests", "Simulation", "Mutants", "mutants.tsv"));

        Assert.NotEmpty(mutants);
        Assert.All(mutants, mutant => Assert.Equal(2, File.ReadAllText(Path.Combine(Repository.Root, mutant.File)).Split(mutant.Text).Length));
    }

    /// <summary>Otherwise the copy of the sources would not build.</summary>
    [Fact]
    public void Copy_OfTheSources_HasEveryFolderThatItsProjectsUse()
    {
        var projects = MutantRunner.Sources.Select(folder => Path.Combine(Repository.Root, folder)).SelectMany(folder => Directory.GetFiles(folder, "*.csproj"));
        var used = projects.SelectMany(project => FolderAbove().Matches(File.ReadAllText(project)).Select(match => match.Groups[1].Value)).Distinct(StringComparer.Ordinal);
        Assert.Empty(used.Except(MutantRunner.Sources.Select(Path.GetFileName), StringComparer.Ordinal));
    }

    [GeneratedRegex(@"""(?:\.\./)+([\w.]+)/")]
    private static partial Regex FolderAbove();
}
