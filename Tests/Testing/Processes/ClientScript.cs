using System.Globalization;

namespace Throttle.Testing;

/// <summary>Scripts that ask a node by clients that others wrote. What they print is compared with <c>Tests/Clients/*.txt</c>.</summary>
public static class ClientScript
{
    /// <summary>The folder of the scripts and of their expected output.</summary>
    public static string Folder { get; } = Path.Combine(Repository.Root, "Tests", "Clients");

    /// <summary>Runs a script against a port of this machine, and compares what it prints.</summary>
    /// <param name="script">The script.</param>
    /// <param name="package">The package that a script in Python uses.</param>
    /// <param name="port">The port.</param>
    public static async Task CheckAsync(string script, string package, int port)
    {
        var program = script.EndsWith(".py", StringComparison.Ordinal) ? FindPython(package)! : Programs.Find("node")!;
        var run = await TestProcess.RunAsync(program, Path.Combine(Folder, script), port.ToString(CultureInfo.InvariantCulture));
        AssertIs(Path.ChangeExtension(script, ".txt"), run.Output + run.Error);
    }

    /// <summary>Compares a transcript with the expected one.</summary>
    /// <remarks>What was printed is kept beside the tests, to be looked at, and copied where a change is right.</remarks>
    public static void AssertIs(string file, string transcript)
    {
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "Transcripts"));
        File.WriteAllText(Path.Combine(folder.FullName, file), transcript);
        Assert.Equal(File.ReadAllText(Path.Combine(Folder, file)), transcript);
    }

    /// <summary>A Python that has the package: Debian installs it for its own, which need not be the first. Null for none.</summary>
    public static string? FindPython(string package)
    {
        string?[] all = [Programs.Find("python3"), "/usr/bin/python3"];
        return Array.Find(all, python => python is not null && File.Exists(python)
            && TestProcess.RunAsync(python, "-c", $"import {package}").GetAwaiter().GetResult().ExitCode == 0);
    }
}
