namespace Throttle.Cli.Data;

/// <summary>Creates files that only their owner can read, because exports hold client keys and queued work.</summary>
internal static class PrivateFile
{
    public static FileStream Create(string path, FileOptions options = FileOptions.None)
    {
        var settings = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Options = options };
        if (!OperatingSystem.IsWindows())
        {
            settings.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new(path, settings);
    }
}
