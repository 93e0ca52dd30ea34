using Throttle.Core.Text;

namespace Throttle.Server.Hosting;

/// <summary>Reads the admin token from a file. A token on the command line would appear in lists of processes.</summary>
public static class AdminTokenFile
{
    private const int MaxBytes = 10_000;

    /// <summary>Returns the token in a file, without surrounding white space.</summary>
    /// <param name="path">The path of the file.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="ArgumentException">The file does not contain a valid token. The message does not repeat the content.</exception>
    public static string Read(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            return SavedText.Read(file, MaxBytes) is { } text
                ? AdminTokens.Check(text.Trim(), $"token in the admin token file '{path}'")
                : throw new ArgumentException(
                    $"The admin token file '{path}' has {(file.CanSeek && file.Length > 0 ? file.Length : "too many")} bytes; it must contain only the token.",
                    nameof(path));
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException($"The admin token file '{path}' cannot be read by this user.", e);
        }
        catch (IOException e)
        {
            throw new IOException($"The admin token file '{path}' cannot be read: {Errors.FirstLine(e)}", e);
        }
    }
}
