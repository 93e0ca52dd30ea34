using Microsoft.Extensions.Configuration;
using Throttle.Core;

namespace Throttle.Server.Hosting;

/// <summary>Reads settings from files, so that a secret appears neither in the environment nor in a list of processes.</summary>
internal static class SecretFiles
{
    /// <summary>Turns the key of a secret setting into the key of its file.</summary>
    public const string Suffix = "File";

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
            configuration[key] = Directory.Exists(path) ? throw new IOException("It is a folder.") : SecretLine.Read(File.OpenRead(path));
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
