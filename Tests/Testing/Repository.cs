namespace Throttle.Testing;

/// <summary>The source tree that the tests were built from.</summary>
public static class Repository
{
    /// <summary>The folder of the solution.</summary>
    public static string Root { get; } = Find();

    /// <summary>The project's own files, by their paths from <see cref="Root"/>. Built, installed and hidden ones are left out.</summary>
    public static IEnumerable<string> ListFiles() =>
        FilesIn(Root).Select(file => Path.GetRelativePath(Root, file).Replace('\\', '/')).Order(StringComparer.Ordinal);

    private static IEnumerable<string> FilesIn(string folder) =>
        Directory.EnumerateFileSystemEntries(folder)
            .Where(entry => Path.GetFileName(entry) is not ("artifacts" or "bin" or "obj" or "node_modules" or ['.', ..]))
            .SelectMany(entry => Directory.Exists(entry) ? FilesIn(entry) : [entry]);

    private static string Find()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Throttle.Orleans.sln")))
        {
            folder = folder.Parent ?? throw new DirectoryNotFoundException($"No solution above {AppContext.BaseDirectory}.");
        }

        return folder.FullName;
    }
}
