using Throttle.Silo.Backups;

namespace Throttle.Tests.Cluster.Upkeep;

public sealed class CopyFolderTests
{
    [Theory]
    [InlineData("export-copy", false)]
    [InlineData("throttle", true)]
    public void RemoveAbandoned_RemovesACopy_ButNoDataFolder(string name, bool stays)
    {
        using var parent = new TempFolder();
        var folder = Directory.CreateDirectory(parent.PathOf("throttle-export-old")).FullName;
        File.WriteAllText(Path.Combine(folder, $"{name}.db"), "acme");
        File.WriteAllText(Path.Combine(folder, $"{name}.lock"), "");

        CopyFolder.RemoveAbandoned(parent.Root);

        Assert.Equal(stays ? 3 : 0, Directory.GetFileSystemEntries(parent.Root, "*", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public void Copy_OfARunningExport_StaysUntilItsEnd()
    {
        string path;
        using (var folder = CopyFolder.TryCreate()!)
        {
            path = folder.Copy.Path;
            File.WriteAllText(path, "acme");

            CopyFolder.RemoveAbandoned(Path.GetTempPath());

            Assert.True(File.Exists(path));
        }

        Assert.False(Directory.Exists(Path.GetDirectoryName(path)));
    }
}
