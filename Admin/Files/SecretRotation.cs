using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Files;

/// <summary>Follows a file with one secret, and applies each valid change. A pipe is not followed.</summary>
/// <param name="path">The path of the file; null for none.</param>
/// <param name="kind">The kind of file, for messages.</param>
/// <param name="apply">Puts a secret in force, or throws an exception whose message does not repeat it.</param>
/// <param name="log">Receives changes and faults.</param>
internal sealed class SecretRotation(string? path, string kind, Action<string> apply, ILogger log) : IHostedService, IAsyncDisposable
{
    private Source? _source;

    /// <summary>Decodes the file. By default it must have one line.</summary>
    public Func<Stream, string> Read { get; init; } = SecretLine.Read;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (path is null || UnixFile.IsPipe(path))
        {
            return;
        }

        // The first check is silent. It covers a change since the settings were read.
        _source = new(Path.GetFullPath(path), kind, Read, apply);
        await _source.CheckAsync(cancellationToken).ConfigureAwait(false);
        _source.Reported += (error, message) => FileNews.Write(log, error, message);
        _source.Follow();
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _source, null)?.DisposeAsync() ?? default;

    private sealed class Source(string fullPath, string kind, Func<Stream, string> read, Action<string> apply)
        : FollowedFile<RuleFileContent, string>(fullPath, kind, new() { UseNotices = false }, "", "")
    {
        protected override Task<RuleFileContent> ReadAsync(string path, CancellationToken cancellationToken) => RuleFileContent.ReadAsync(path, cancellationToken, "file");

        protected override string MarkOf(RuleFileContent content) => content.Mark;

        protected override string Parse(RuleFileContent content)
        {
            var secret = read(new MemoryStream(content.Bytes ?? throw content.Error!));
            apply(secret);
            return secret;
        }

        protected override string Describe(string value) => "the new secret is in force";
    }
}
