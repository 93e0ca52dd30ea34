namespace Throttle.Server.RuleFiles;

/// <summary>
/// A value in a file or a folder, which is followed. A valid edit is in force within a second. A faulty edit is reported, and the previous value stays
/// in force. Safe for concurrent use.
/// </summary>
/// <typeparam name="TContent">The content of the files.</typeparam>
/// <typeparam name="TValue">The value that they describe.</typeparam>
internal abstract class FollowedFile<TContent, TValue> : IAsyncDisposable
    where TContent : class
    where TValue : class
{
    private readonly string _path;
    private readonly string _what;
    private readonly RuleFileOptions _options;
    private readonly SemaphoreSlim _gate = new(1);
    private FileWatch? _watch;
    private volatile TValue _current;
    private volatile Exception? _lastError;
    private string _markInForce;
    private string _markSeen;
    private long _loads = 1;
    private long _errors;

    /// <param name="path">The full path of the file or the folder.</param>
    /// <param name="what">The kind of file, for messages.</param>
    /// <param name="options">The options of the watch.</param>
    /// <param name="mark">Identifies the first content.</param>
    /// <param name="first">The first value.</param>
    protected FollowedFile(string path, string what, RuleFileOptions options, string mark, TValue first) =>
        (_path, _what, _options, _markInForce, _markSeen, _current) = (path, what, options, mark, mark, first);

    /// <summary>
    /// Raised after a valid edit, a new fault, and the correction of a fault, with the error or null, and a message. Events are raised one
    /// at a time. Handlers must not throw.
    /// </summary>
    public event Action<Exception?, string>? Reported;

    /// <summary>The value in force.</summary>
    public TValue Current => _current;

    /// <summary>The fault of the current files; null if they are in force.</summary>
    public Exception? LastError => _lastError;

    /// <summary>The number of values that came into force.</summary>
    public long Loads => Interlocked.Read(ref _loads);

    /// <summary>The number of edits that were refused.</summary>
    public long Errors => Interlocked.Read(ref _errors);

    /// <summary>Starts watching. For a folder, every change counts. For a file, only changes of the file itself, and of a link beside it that is replaced.</summary>
    public void Follow()
    {
        var isFolder = Directory.Exists(_path);
        var name = Path.GetFileName(_path);

        // Kubernetes replaces a link whose name begins with two dots, not the file itself.
        bool Concerns(string? changed) => isFolder
            || string.Equals(changed, name, StringComparison.Ordinal)
            || changed?.StartsWith("..", StringComparison.Ordinal) == true;
        _watch ??= new FileWatch(isFolder ? _path : Path.GetDirectoryName(_path)!, Concerns, _options, LookAsync);
    }

    /// <summary>Checks the files now. The returned task completes when their content is in force or its faults are reported.</summary>
    public virtual async Task CheckAsync(CancellationToken cancellationToken = default)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var content = await FileWatch.ReadSettledAsync(
                token => ReadAsync(_path, token), MarkOf, _markSeen, _options, cancellationToken).ConfigureAwait(false);
            if (content is not null)
            {
                Judge(content);
            }
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _watch?.DisposeAsync() ?? default;

    /// <summary>Reads the files. An error is part of the content.</summary>
    protected abstract Task<TContent> ReadAsync(string path, CancellationToken cancellationToken);

    /// <summary>Returns a text that is equal for equal contents.</summary>
    protected abstract string MarkOf(TContent content);

    /// <summary>Returns the value of a content.</summary>
    /// <exception cref="Exception">The content has faults.</exception>
    protected abstract TValue Parse(TContent content);

    /// <summary>Describes a value that came into force, in words that follow "was read;".</summary>
    protected abstract string Describe(TValue value);

    /// <summary>Raises <see cref="Reported"/> without changing <see cref="LastError"/>.</summary>
    protected void Announce(Exception? error, string message) => Reported?.Invoke(error, message);

    /// <summary>Checks the files once. The watch continues after any error.</summary>
    private async Task LookAsync(CancellationToken cancellationToken)
    {
        try
        {
            await CheckAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            _lastError = e;
        }
    }

    private void Judge(TContent content)
    {
        _markSeen = MarkOf(content);
        if (string.Equals(_markSeen, _markInForce, StringComparison.Ordinal))
        {
            Report(null, "matches the content in force again");
            return;
        }

        TValue value;
        try
        {
            value = Parse(content);
        }
        catch (Exception e)
        {
            Interlocked.Increment(ref _errors);
            Report(e, "has faults; its previous content stays in force");
            return;
        }

        (_markInForce, _current) = (_markSeen, value);
        Interlocked.Increment(ref _loads);
        Report(null, $"was read; {Describe(value)}");
    }

    private void Report(Exception? error, string news)
    {
        _lastError = error;
        var message = $"The {_what} '{_path}' {news}.";
        Reported?.Invoke(error, error is null ? message : $"{message}{Environment.NewLine}{error.Message}");
    }
}
