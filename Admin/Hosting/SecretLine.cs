using Throttle.Core.Text;

namespace Throttle.Server.Hosting;

/// <summary>The content of a file with one secret.</summary>
internal static class SecretLine
{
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
                null or { Length: > MaxLength } =>
                    throw new IOException($"The file has more than {MaxLength} characters; it must contain only the secret."),
                "" => throw new IOException("The file is empty."),
                var text when text.Any(c => char.IsControl(c) || c == '\uFFFD') =>
                    throw new IOException("The file must contain one line of text."),
                var text => text,
            };
        }
    }
}
