using System.Diagnostics;
using System.Text.RegularExpressions;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Mutants;

/// <summary>Builds each mutant in a copy of the sources, and runs seeds until some have found it.</summary>
internal sealed partial class MutantRunner(TextWriter output)
{
    // So many seeds show that a mutant is found for certain.
    private const int Enough = 2;
    private const string Project = "Tests/Simulation";
    private const string Configuration = "Checked";
    private static readonly TimeSpan LongestRun = TimeSpan.FromMinutes(5);

    /// <summary>The folders that are copied.</summary>
    internal static readonly string[] Sources =
    [
        "Admin", "AspNetCore", "Core", "Client", "Grains", "Grains.Interfaces", "Hosting", "Remote", "RuleFiles", "Server",
        "Shared", "samples",
        "Tests/Book", "Tests/Simulation", "Tests/Testing",
        "Cli", "Persistence.Redis", "Replicas", "Silo", "Testing", "Tests/Cluster", "Tests/Harness", "Tests/Server/Applications",
    ];

    /// <summary>Runs all mutants, or those whose names contain a text, and prints a table in Markdown.</summary>
    /// <param name="seeds">The seeds; null for those that the tests run.</param>
    /// <param name="name">The text; null for all mutants.</param>
    /// <returns>0 if every mutant was found.</returns>
    public int Run(Seeds? seeds, string? name)
    {
        var root = FindRoot();
        var copy = Directory.CreateTempSubdirectory("throttle-mutants-").FullName;
        var survivors = 0;
        try
        {
            Copy(root, copy);
            Build(Path.Combine(copy, Project));
            output.WriteLine("| Fault | What the code then does | Found by |");
            output.WriteLine("|---|---|---|");
            foreach (var mutant in Mutant.Read(Path.Combine(root, Project, "Mutants", "mutants.tsv")).Where(m => name is null || m.Name.Contains(name, StringComparison.Ordinal)))
            {
                var original = mutant.Apply(copy);
                var found = mutant.Tests is { } tests
                    ? FindFailedTests(copy, tests)
                    : FindFault(copy, mutant, seeds ?? Seeds.Parse(mutant.TestedSeeds));
                File.WriteAllText(Path.Combine(copy, mutant.File), original);
                survivors += found.Length == 0 ? 1 : 0;
                output.WriteLine($"| {mutant.Name} | {mutant.Description} | {(found.Length == 0 ? "none" : string.Join(", ", found))} |");
            }
        }
        finally
        {
            Directory.Delete(copy, recursive: true);
        }

        return survivors == 0 ? 0 : 1;
    }

    private static string FindRoot()
    {
        var folder = Environment.CurrentDirectory;
        while (!File.Exists(Path.Combine(folder, "Throttle.Orleans.sln")))
        {
            folder = Path.GetDirectoryName(folder) ?? throw new InvalidOperationException("The mutants need the sources. Run this command in the repository.");
        }

        return folder;
    }

    private static void Copy(string root, string copy)
    {
        var files = Directory.EnumerateFiles(root).Where(file => Path.GetFileName(file) is var name && (name.StartsWith("Directory.", StringComparison.Ordinal) || name is "global.json" or "BannedSymbols.txt"))
            .Concat(Directory.EnumerateFiles(Path.Combine(root, "Tests")))
            .Concat(Sources.SelectMany(folder => Directory.EnumerateFiles(Path.Combine(root, folder), "*", SearchOption.AllDirectories)))
            .Select(file => Path.GetRelativePath(root, file))
            .Where(file => !file.Split(Path.DirectorySeparatorChar).Any(part => part is "bin" or "obj"));
        foreach (var file in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(copy, file))!);
            File.Copy(Path.Combine(root, file), Path.Combine(copy, file));
        }
    }

    private static string[] FindFault(string copy, Mutant mutant, Seeds seeds)
    {
        // Only the assembly with the fault is built again. The others fit, because no declaration changes.
        var folder = mutant.File.Split('/')[0];
        Build(Path.Combine(copy, folder), "-p:BuildProjectReferences=false", "--no-restore");
        var (binaries, assembly) = (Path.Combine(copy, Project, "bin", Configuration, "net11.0"), $"Throttle.{folder}.dll");
        var original = File.ReadAllBytes(Path.Combine(binaries, assembly));
        File.Copy(Path.Combine(copy, folder, "bin", Configuration, "net11.0", assembly), Path.Combine(binaries, assembly), overwrite: true);
        string[] scene = mutant.SceneName is { } name ? ["--scene", name] : [];
        var (_, report) = Run(SimulationCommand.Start(
            Path.Combine(binaries, "Throttle.Tests.Simulation.dll"),
            [
                "--seeds", seeds.ToString(), "--steps", "1e9", "--no-shrink", "--no-progress", "--enough", $"{Enough}",
                $"--book={mutant.IsForBook}", $"--outages={mutant.IsForOutages}", $"--mode={mutant.Mode}", .. scene,
            ]));
        File.WriteAllBytes(Path.Combine(binaries, assembly), original);
        return [.. BrokenSeed().Matches(report).Select(match => match.Groups[1].Value)];
    }

    private static string[] FindFailedTests(string copy, string filter)
    {
        var project = Path.Combine(copy, "Tests", "Cluster");
        Build(project);
        var test = new ProcessStartInfo("dotnet", ["test", project, "-c", Configuration, "--no-build", "--filter", filter]);
        test.Environment.Remove(SimulationCommand.OneProcessor);
        test.Environment["DOTNET_CLI_UI_LANGUAGE"] = "en";
        return [.. FailedTest().Matches(Run(test).Output).Select(match => match.Groups[1].Value)];
    }

    private static void Build(string project, params string[] options)
    {
        var build = new ProcessStartInfo(
            "dotnet", ["build", project, "-c", Configuration, "-p:RunAnalyzers=false", "-p:UseSharedCompilation=true", "-v:quiet", "-nologo", .. options]);
        build.Environment.Remove(SimulationCommand.OneProcessor);
        var (exitCode, log) = Run(build);
        if (exitCode != 0)
        {
            throw new InvalidOperationException($"{project} does not build: {log}");
        }
    }

    private static (int ExitCode, string Output) Run(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        var reading = process.StandardOutput.ReadToEndAsync();
        if (!process.WaitForExit(LongestRun))
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
        }

        return (process.ExitCode, reading.GetAwaiter().GetResult());
    }

    [GeneratedRegex(@"^seed (\d+): BROKEN", RegexOptions.Multiline)]
    private static partial Regex BrokenSeed();

    [GeneratedRegex(@"^  Failed [\w.]+\.(\w+)", RegexOptions.Multiline)]
    private static partial Regex FailedTest();
}
