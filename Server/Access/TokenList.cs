using System.Text.Json;
using Throttle.Core.Text;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Access;

/// <summary>The content of a token file: JSON with the field <c>tokens</c>.</summary>
/// <param name="Tokens">The tokens.</param>
public sealed record TokenList(IReadOnlyList<AccessToken> Tokens)
{
    private const string What = "token file";
    private const int MaxTries = 500;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Reads a token file.</summary>
    /// <param name="path">The path of the file.</param>
    /// <param name="mayBeMissing">Whether a missing file is an empty list.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="IOException">The file cannot be read, or has a fault.</exception>
    public static async Task<TokenList> ReadAsync(string path, bool mayBeMissing, CancellationToken cancellationToken) =>
        mayBeMissing && !File.Exists(path)
            ? new([])
            : Parse(path, await RuleFileContent.ReadAsync(path, cancellationToken, What).ConfigureAwait(false));

    /// <summary>Waits until no other command edits a token file. Otherwise the later one could bring back a token that the other has revoked.</summary>
    /// <returns>Dispose of it after the edit; null if the folder cannot be written, which the edit itself will report.</returns>
    /// <exception cref="IOException">Another command has been editing the file for ten seconds.</exception>
    public static async Task<IDisposable?> LockAsync(string path, CancellationToken cancellationToken)
    {
        var gate = $"{path}.lock";
        for (var tries = 0; ; tries++)
        {
            try
            {
                return new FileStream(gate, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 1, FileOptions.DeleteOnClose);
            }
            catch (Exception e) when (e is UnauthorizedAccessException or DirectoryNotFoundException)
            {
                return null;
            }
            catch (IOException) when (tries < MaxTries)
            {
                await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
            catch (IOException e)
            {
                throw new IOException($"The {What} '{path}' is being edited by another command: '{gate}' is in use.", e);
            }
        }
    }

    /// <summary>Writes a token file. Readers see either the old content or the new one.</summary>
    /// <exception cref="IOException">The file cannot be written. Its content has not changed.</exception>
    public Task WriteAsync(string path, CancellationToken cancellationToken) =>
        AtomicFile.WriteAsync(Path.GetFullPath(path), [.. JsonSerializer.SerializeToUtf8Bytes(this, TokenJson.Default.TokenList), (byte)'\n'], cancellationToken);

    /// <summary>Reads the content of a token file.</summary>
    /// <exception cref="IOException">The content could not be read, or has a fault.</exception>
    internal static TokenList Parse(string path, RuleFileContent content)
    {
        if (content.Error is not null)
        {
            throw content.Error;
        }

        TokenList list;
        try
        {
            list = JsonSerializer.Deserialize(SavedText.Decode(content.Bytes), TokenJson.Default.TokenList) ?? new([]);
        }
        catch (JsonException e)
        {
            throw new IOException($"The {What} '{path}' has a fault: {TokenFileFault.Describe(SavedText.Decode(content.Bytes), e)}", e);
        }
        catch (InvalidTextException e)
        {
            throw new IOException($"The {What} '{path}' has a fault: {e.Message}", e);
        }

        var fault = list.Tokens.Select(token => token is null ? "a token is null" : token.Fault()).FirstOrDefault(fault => fault is not null)
            ?? (Twice(list, token => token.Name) is { } name ? $"the name '{name.Name}' appears twice; each token needs its own name"
                : Twice(list, token => token.Hash) is { } hash ? $"the hash of token '{hash.Name}' appears twice; each token needs its own"
                : null);
        return fault is null ? list : throw new IOException($"The {What} '{path}' has a fault: {fault}.");
    }

    private static AccessToken? Twice(TokenList list, Func<AccessToken, string> field) =>
        list.Tokens.GroupBy(field, StringComparer.Ordinal).FirstOrDefault(same => same.Skip(1).Any())?.First();
}
