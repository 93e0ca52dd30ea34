using Microsoft.Extensions.Configuration;
using Throttle.Core;
using Throttle.Core.Text;

namespace Throttle.Server.Hosting;

/// <summary>Reads settings from files, so that a secret appears neither in the environment nor in a list of processes.</summary>
internal static class SecretFiles
{
    /// <summary>Turns the key of a secret setting into the key of its file.</summary>
    public const string Suffix = "File";

    private const int MaxLength = 10_000;
    private const int MaxBytes = SavedText.MarkBytes + (4 * MaxLength);

    /// <summary>Returns the only line of a stream, without surrounding white space.</summary>
    /// <exception cref="IOException">The stream has no such line. The message does not repeat the content.</exception>
    public static string Read(Stream stream)
    {
        using (stream)
        {
            return SavedText.Read(stream, MaxBytes)?.Trim() switch
            {
                null or { Length: > MaxLength } => throw new IOException($"The file has more than {MaxLength} characters; it must contain only the secret."),
                "" => throw new IOException("The file is empty."),
                var text when text.Any(c => char.IsControl(c) || c == '\uFFFD') => throw new IOException("The file must contain one line of text."),
                var text => text,
            };
        }
    }

    /// <summary>Sets a key to the content of the file that another key names, if it names one.</summary>
    /// <returns>The fault, or null.</returns>
    public static string? Resolve(IConfiguration configuration, string key, string fileKey)
    {
        if (configuration[fileKey] is not { Length: > 0 } path)
        {
            return null;
        }

        if (!string.IsNullOrEmpty(configuration[key]))
        {
            return $"{key} and {fileKey} are both given; use one of them.";
        }

        try
        {
            configuration[key] = Directory.Exists(path) ? throw new IOException("It is a folder.") : Read(File.OpenRead(path));
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return Passwords.IsConnection(path)
                ? $"{fileKey} is a connection string; name a file that contains it, or use {key}."
                : $"{fileKey} is '{path}', which cannot be used: {Errors.FirstLine(e)}";
        }
    }
}
