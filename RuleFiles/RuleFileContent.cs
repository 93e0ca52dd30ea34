using System.Security.Cryptography;
using Throttle.Core.Rules;
using Throttle.Core.Text;

namespace Throttle.Server.RuleFiles;

/// <summary>The content of a rule file at one time, or the reason why it could not be read.</summary>
/// <param name="Mark">Identifies the content: equal for equal bytes, and for equal errors.</param>
/// <param name="Bytes">The bytes, or null after an error.</param>
/// <param name="Error">The error, or null.</param>
internal sealed record RuleFileContent(string Mark, byte[]? Bytes, IOException? Error)
{
    /// <summary>Whether the content came from a pipe or a device, which can be read only once.</summary>
    public bool IsPipe { get; private init; }

    public static RuleFileContent Of(byte[] bytes) => new(Convert.ToHexString(SHA256.HashData(bytes)), bytes, null);

    /// <summary>Reads a file that others may write, rename or delete at the same time.</summary>
    /// <param name="path">The path of the file.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <param name="what">The kind of file, for messages.</param>
    /// <param name="mayBePipe">Whether the path may be a pipe. This must be false if the file is read repeatedly.</param>
    public static async Task<RuleFileContent> ReadAsync(
        string path, CancellationToken cancellationToken, string what = "rule file", bool mayBePipe = false)
    {
        if (Directory.Exists(path))
        {
            return OfError(what, path, "it is a folder; use a file");
        }

        if (!mayBePipe && UnixFile.IsPipe(path))
        {
            return OfError(what, path, "it is a pipe, which can be read only once; use a file");
        }

        if (UnixFile.IsEndless(path))
        {
            return OfError(what, path, "it is a device that never ends; use a file");
        }

        try
        {
            var stream = await OpenAsync(path, cancellationToken).ConfigureAwait(false);
            await using (stream.ConfigureAwait(false))
            {
                return await ReadAsync(stream, cancellationToken).ConfigureAwait(false) is { } bytes
                    ? Of(bytes) with { IsPipe = !stream.CanSeek }
                    : OfError(what, path, $"it has {(stream.CanSeek && stream.Length > 0 ? stream.Length : "more")} bytes; a {what} can have at most {RuleFileReader.MaxBytes}");
            }
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return OfError(what, path, "it does not exist");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return OfError(what, path, e.Message);
        }
    }

    /// <summary>
    /// Opens a file. Opening a pipe blocks until another process writes to it. A cancellation ends only the wait, not the opening itself.
    /// </summary>
    private static async Task<FileStream> OpenAsync(string path, CancellationToken cancellationToken)
    {
        var opening = Task.Run(
            () => new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0, useAsync: true),
            CancellationToken.None);
        try
        {
            return await opening.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = opening.ContinueWith(
                late => late.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            throw;
        }
    }

    /// <summary>
    /// Reads everything, or returns null if there is more than a rule file may contain. Pipes and devices do not report their length in advance.
    /// </summary>
    private static async Task<byte[]?> ReadAsync(FileStream stream, CancellationToken cancellationToken)
    {
        if (stream.CanSeek && stream.Length > RuleFileReader.MaxBytes)
        {
            return null;
        }

        const int piece = 64 * 1024;
        using var copy = new MemoryStream();
        var buffer = new byte[piece];

        // Reading from a pipe ignores the token, so this cancels the wait instead.
        while (await stream.ReadAsync(buffer, CancellationToken.None).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false) is > 0 and var read)
        {
            copy.Write(buffer, 0, read);
            if (copy.Length > RuleFileReader.MaxBytes)
            {
                return null;
            }
        }

        return copy.ToArray();
    }

    /// <summary>Returns the rules.</summary>
    /// <exception cref="InvalidRulesException">The rules have faults.</exception>
    /// <exception cref="IOException">The file could not be read.</exception>
    public IReadOnlyList<Rule> Parse() => RuleFileReader.Read(Text());

    /// <summary>Returns the text.</summary>
    /// <exception cref="InvalidRulesException">The content is not valid text.</exception>
    /// <exception cref="IOException">The file could not be read.</exception>
    public string Text()
    {
        if (Bytes is null)
        {
            throw Error!;
        }

        try
        {
            return SavedText.Decode(Bytes);
        }
        catch (InvalidTextException e)
        {
            throw new InvalidRulesException([new RuleFault("", e.Reason, e.Line)]);
        }
    }

    /// <summary>Returns the text, or null if it cannot be read.</summary>
    public string? TryText()
    {
        try
        {
            return Bytes is null ? null : Text();
        }
        catch (InvalidRulesException)
        {
            return null;
        }
    }

    private static RuleFileContent OfError(string what, string path, string reason) =>
        new($"error: {reason}", null, new IOException($"The {what} '{path}' cannot be read: {reason}."));
}
