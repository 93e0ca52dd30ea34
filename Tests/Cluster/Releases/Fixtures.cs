namespace Throttle.Tests.Cluster.Releases;

/// <summary>The data that each release has written, by <c>scripts/upgrade-test --write-fixtures</c>.</summary>
internal static class Fixtures
{
    private static readonly string Root = Path.Combine(Repository.Root, "Tests", "Cluster", "Releases", "Fixtures");

    public static IEnumerable<string> Releases => new DirectoryInfo(Root).GetDirectories().Select(folder => folder.Name);

    /// <summary>The releases that have PostgreSQL and exports.</summary>
    public static IEnumerable<string> ReleasesAfterTheFirst => Releases.Where(release => release != "0.1.0");

    public static string PathOf(string release, string name = "") => Path.Combine(Root, release, name);
}
