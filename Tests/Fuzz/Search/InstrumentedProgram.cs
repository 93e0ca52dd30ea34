using SharpFuzz;

namespace Throttle.Tests.Fuzz.Search;

/// <summary>A copy of this program in which the product's code counts its branches. What users run is never changed.</summary>
internal static class InstrumentedProgram
{
    private static readonly string[] Parsers =
    [
        "Throttle.Core", "Throttle.Hosting", "Throttle.AspNetCore", "Throttle.RuleFiles", "Throttle.Admin", "Throttle.Server",
        "Throttle.Grains.Interfaces", "Throttle.Grains", "throttle", "YamlDotNet",
    ];

    /// <summary>Makes the copy.</summary>
    /// <param name="folder">The folder for the copy. Its content is deleted.</param>
    /// <returns>The path of the program.</returns>
    public static string Create(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        foreach (var file in Directory.EnumerateFiles(AppContext.BaseDirectory, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(folder, Path.GetRelativePath(AppContext.BaseDirectory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        foreach (var parser in Parsers)
        {
            Fuzzer.Instrument(Path.Combine(folder, $"{parser}.dll"), _ => true, Options.Value);
        }

        // The only instrumented test is the maze. It shows that coverage guides the search.
        Fuzzer.Instrument(Path.Combine(folder, "Throttle.Tests.Shared.dll"), type => type == typeof(Maze).FullName, Options.Value);
        return Path.Combine(folder, $"{typeof(InstrumentedProgram).Assembly.GetName().Name}.dll");
    }
}
