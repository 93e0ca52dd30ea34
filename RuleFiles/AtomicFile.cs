namespace Throttle.Server.RuleFiles;

/// <summary>Writes a file atomically: readers see either the old content or the new content.</summary>
internal static class AtomicFile
{
    /// <summary>
    /// Writes a temporary file beside the file, flushes it to the disk, and renames it. The permissions are kept. If the path is a symbolic
    /// link, the link stays and its target is replaced.
    /// </summary>
    /// <exception cref="IOException">The file could not be written. Its content has not changed.</exception>
    public static async Task WriteAsync(string path, byte[] bytes, CancellationToken cancellationToken)
    {
        string? temporary = null;
        try
        {
            var isLink = new FileInfo(path).LinkTarget is not null;
            var target = isLink ? File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName : path;
            temporary = Path.Combine(Path.GetDirectoryName(target)!, $".{Path.GetFileName(target)}.{Guid.NewGuid():N}.tmp");
            await WriteNewAsync(temporary, target, bytes, cancellationToken).ConfigureAwait(false);
            File.Move(temporary, target, overwrite: true);
        }
        catch (Exception e)
        {
            Remove(temporary);
            if (e is IOException or UnauthorizedAccessException)
            {
                throw new IOException($"The file '{path}' cannot be written: {e.Message} It keeps its content.", e);
            }

            throw;
        }
    }

    private static async Task WriteNewAsync(string temporary, string target, byte[] bytes, CancellationToken cancellationToken)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Options = FileOptions.Asynchronous,
            PreallocationSize = bytes.Length,
        };
        var stream = new FileStream(temporary, options);
        await using (stream.ConfigureAwait(false))
        {
            await stream.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
            stream.Flush(flushToDisk: true);
        }

        if (!OperatingSystem.IsWindows() && File.Exists(target))
        {
            File.SetUnixFileMode(temporary, File.GetUnixFileMode(target));
        }
    }

    private static void Remove(string? temporary)
    {
        try
        {
            if (temporary is not null)
            {
                File.Delete(temporary);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The caller receives the reason of the failed write, not this one.
        }
    }
}
