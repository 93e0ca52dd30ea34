using System.Diagnostics;

namespace Throttle.Tests.Harness.Programs;

/// <summary>Finds and runs programs that are installed on this machine.</summary>
internal static class InstalledPrograms
{
    // Debian keeps servers out of a user's PATH, and .NET keeps global tools in a folder of its own.
    private static readonly string[] MoreFolders =
        ["/usr/sbin", Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dotnet", "tools")];

    /// <summary>Returns the path of a program, or null if it is not installed.</summary>
    public static string? Find(string name) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator)
        .Concat(MoreFolders)
        .Select(folder => Path.Combine(folder, name))
        .FirstOrDefault(File.Exists);

    /// <summary>Runs a program until it ends.</summary>
    /// <returns>The program's output.</returns>
    /// <exception cref="InvalidOperationException">The program failed.</exception>
    public static async Task<string> RunAsync(string name, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(Find(name)!, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{name} ended with {process.ExitCode}: {output}{await error}");
    }
}
