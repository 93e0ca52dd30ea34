namespace Throttle.Testing;

/// <summary>A file as Kubernetes mounts it: a link that never changes, through a link to a folder that is swapped.</summary>
public sealed class MountedFile : IDisposable
{
    private readonly TempFolder _folder = new();
    private int _swaps;

    public MountedFile(string text, DateTimeOffset? writtenAt = null)
    {
        Swap(text, writtenAt);
        File.CreateSymbolicLink(Path, "..data/file");
    }

    public string Path => _folder.PathOf("file");

    /// <summary>Replaces the content. By default, each content is clearly later than the one before, and than the present.</summary>
    public void Swap(string text, DateTimeOffset? writtenAt = null)
    {
        var name = $"..{++_swaps}";
        Directory.CreateDirectory(_folder.PathOf(name));
        File.SetLastWriteTimeUtc(_folder.Write($"{name}/file", text), (writtenAt ?? TimeProvider.System.GetUtcNow().AddHours(_swaps)).UtcDateTime);
        File.Delete(_folder.PathOf("..data"));
        Directory.CreateSymbolicLink(_folder.PathOf("..data"), name);
    }

    public void Dispose() => _folder.Dispose();
}
