namespace Throttle.Tests.Cluster.Releases;

/// <summary>The data that each release has written, by <c>scripts/upgrade-test --write-fixtures</c>.</summary>
internal static class Fixtures
{
    private static readonly string Root = Path.Combine(Repository.Root, "Tests", "Cluster", "Releases", "Fixtures");

    public static IEnumerable<string> Releases => new DirectoryInfo(Root).GetDirectories().Select(folder => folder.Name);

    public static string PathOf(string release, string name = "") => Path.Combine(Root, release, name);
}
