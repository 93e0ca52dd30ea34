using System.Globalization;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Core.Text;

namespace Throttle.Server.RuleFiles;

/// <summary>
/// Keeps a rule file and the rules in force equal. A valid edit of the file is in force within a second. A faulty edit is reported and
/// changes nothing. Edits made elsewhere are written to the file. The rules in force are in memory, or in the store of <see cref="Over"/>.
/// Safe for concurrent use.
/// </summary>
/// <remarks>
/// <para>In memory, the version starts at 1 and increases by one whenever the rules change. An edit that does not change the rules, such as
/// one of a comment, keeps the version.</para>
/// <para>Editors may write the file in place, replace it by renaming, or replace symbolic links to it. If the file disappears, this is
/// reported, and its last rules stay in force. Only a changed content counts as an edit, not a changed time stamp.</para>
/// <para>Handlers of the events run one at a time. They must not throw, and must not wait for an edit.</para>
/// </remarks>
public sealed partial class RuleFile : IRules, IAsyncDisposable
{
    private readonly RuleFileOptions _options;
    private readonly SemaphoreSlim _gate = new(1);
    private IRules _store;
    private FileWatch? _watch;
    private volatile Exception? _lastError;
    private string _markInForce;
    private string _markSeen;
    private volatile IReadOnlyList<Rule> _rulesOfFile;
    private int _isDisposed;

    private RuleFile(IReadOnlyList<Rule> rules, string? path, string mark, RuleFileOptions options)
    {
        _store = new LocalRules(rules);
        _rulesOfFile = rules;
        _options = options;
        _markInForce = _markSeen = mark;
        Path = path;
    }

    /// <inheritdoc/>
    public event Action<RuleSet>? Changed
    {
        add => _store.Changed += value;
        remove => _store.Changed -= value;
    }

    /// <summary>Raised after each valid edit of the file by others, after each new fault in it, and after the correction of a fault.</summary>
    public event Action<RuleFileReport>? Reported;

    /// <summary>The file's full path; null if the rules are only in memory, for example because they came through a pipe.</summary>
    public string? Path { get; }

    /// <inheritdoc/>
    public RuleSet Current => _store.Current;

    /// <inheritdoc/>
    public KeyOverrides Overrides => _store.Overrides;

    /// <inheritdoc/>
    public ValueTask<RuleSet> PurgeAsync(string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _store.PurgeAsync(ruleId, expectedVersion, note, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default) =>
        _store.SetOverrideAsync(value, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _store.RemoveOverrideAsync(rule, key, note, cancellationToken);

    /// <summary>
    /// The fault of the current file: <see cref="InvalidRulesException"/> or <see cref="IOException"/>; null if the file's rules are in force.
    /// </summary>
    public Exception? LastError => _lastError;

    /// <summary>The path of a copy of the previous file if the last edit could not keep its comments; otherwise null.</summary>
    public string? KeptPath { get; private set; }

    /// <summary>Reads the file and watches it.</summary>
    /// <param name="path">
    /// The file, or null for <see cref="SampleRules"/> in memory. A pipe is read once, to its end, and not watched; its rules are in memory.
    /// </param>
    /// <param name="options">The options of the watch; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="InvalidRulesException">The file has faults. The exception lists all of them with their lines.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public static async Task<RuleFile> OpenAsync(
        string? path, RuleFileOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new RuleFileOptions();
        options.Check();
        if (path is null)
        {
            return new RuleFile(RuleFileReader.Read(SampleRules.Text), null, "", options);
        }

        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        path = System.IO.Path.GetFullPath(path);
        var content = await RuleFileContent.ReadAsync(path, cancellationToken, mayBePipe: true).ConfigureAwait(false);
        if (content.IsPipe)
        {
            // A pipe is read only once, so it cannot be watched or updated.
            return new RuleFile(content.Parse(), null, "", options);
        }

        var file = new RuleFile(content.Parse(), path, content.Mark, options);
        if (options.IsWatched)
        {
            file._watch = file.Watch(path);
        }

        return file;
    }

    /// <summary>
    /// Writes the rules to the file atomically, and applies them. If others have edited the file in the meantime, their edit is applied
    /// first, and <paramref name="expectedVersion"/> no longer matches. The comments of the file are kept, except those of removed rules.
    /// This is not possible if the file has faults, or if its rules are not on separate lines. In this case a copy of the old file is kept
    /// beside the new one, with <c>.1</c> after its name, and <see cref="KeptPath"/> contains its path.
    /// </summary>
    /// <param name="rules">The new rules, in order.</param>
    /// <param name="expectedVersion">
    /// The version on which the edit is based. With null, the edit overwrites any other, including a faulty edit of the file that is not in force.
    /// </param>
    /// <param name="note">Who makes the edit, and why.</param>
    /// <param name="cancellationToken">Cancels the edit if nothing has changed yet.</param>
    /// <exception cref="InvalidRulesException">The rules have faults. The exception lists all of them.</exception>
    /// <exception cref="RuleVersionConflictException">Another edit came first.</exception>
    /// <exception cref="IOException">
    /// The file could not be written, or contains a faulty edit that would be lost. The message gives the reason. Nothing has changed.
    /// </exception>
    public async ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _isDisposed) != 0, this);
        var faults = RuleValidator.Validate(rules);
        if (faults.Count > 0)
        {
            throw new InvalidRulesException(faults);
        }

        if (Path is null || !_isWritten)
        {
            return await _store.ReplaceAsync(rules, expectedVersion, note, cancellationToken).ConfigureAwait(false);
        }

        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await CheckHoldingGateAsync(Path, cancellationToken).ConfigureAwait(false);
            CheckVersion(expectedVersion);
            return await WriteAndReplaceAsync(rules, expectedVersion, note, Path, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Checks the file now. The returned task completes when its content is in force or its faults are reported.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken = default)
    {
        if (Path is null)
        {
            return;
        }

        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await CheckHoldingGateAsync(Path, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Checks the file now, and returns a message about its state; null if the rules are only in memory.</summary>
    public async Task<string?> DescribeAsync(CancellationToken cancellationToken = default)
    {
        await CheckAsync(cancellationToken).ConfigureAwait(false);
        if (Path is null)
        {
            return null;
        }

        var state = LastError is null ? "was read" : "has faults or is missing";
        var others = LastError is not null || IsInStep ? "" : $" The rules of the file are different; to apply them, run 'throttle rules apply {Path}'.";
        return string.Create(
            CultureInfo.InvariantCulture, $"The rule file '{Path}' {state}; version {Current.Version} with {Current.Rules.Length} rules is in force.{others}");
    }

    /// <summary>Stops watching. The last rules stay in <see cref="Current"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        // Otherwise the file would undo the last edit at the next start.
        await _writingBack.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        _store.Changed -= WriteLater;
        if (_watch is not null)
        {
            await _watch.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Writes the file first, because the file can be restored if the store refuses the rules.</summary>
    private async Task<RuleSet> WriteAndReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion, EditNote? note, string path, CancellationToken cancellationToken)
    {
        var old = await RuleFileContent.ReadAsync(path, cancellationToken).ConfigureAwait(false);
        var (oldMark, oldRules) = (_markInForce, _rulesOfFile);
        await WriteAsync(rules, path, old, cancellationToken).ConfigureAwait(false);
        try
        {
            var set = await _store.ReplaceAsync(rules, expectedVersion, note, cancellationToken).ConfigureAwait(false);
            _versionOfFile = set.Version;
            return set;
        }
        catch when (old.Bytes is not null)
        {
            await AtomicFile.WriteAsync(path, old.Bytes, CancellationToken.None).ConfigureAwait(false);
            (_markInForce, _markSeen, _rulesOfFile) = (oldMark, old.Mark, oldRules);
            throw;
        }
    }

    private async Task WriteAsync(IReadOnlyList<Rule> rules, string path, RuleFileContent old, CancellationToken cancellationToken)
    {
        var bytes = await ToBytesAsync(rules, path, old, cancellationToken).ConfigureAwait(false);
        await AtomicFile.WriteAsync(path, bytes, cancellationToken).ConfigureAwait(false);
        _markInForce = _markSeen = RuleFileContent.Of(bytes).Mark;
        (_lastError, _rulesOfFile, _hasRulesNotInForce) = (null, rules, false);
    }

    /// <summary>
    /// Returns the new content. If this content loses comments, or rules that were never in force, a copy of the old file is written first.
    /// </summary>
    private async Task<byte[]> ToBytesAsync(IReadOnlyList<Rule> rules, string path, RuleFileContent old, CancellationToken cancellationToken)
    {
        var text = old.TryText();
        var edited = text is null ? null : RuleFileEdit.Apply(text, rules);
        var bytes = ToBytes(edited ?? RuleFileWriter.Write(rules), text is null ? [] : old.Bytes);
        KeptPath = null;
        if (old.Bytes is { Length: > 0 } lost && (_hasRulesNotInForce || (edited is null && (text is null || RuleFileEdit.HasComments(text)))))
        {
            await AtomicFile.WriteAsync($"{path}.1", lost, cancellationToken).ConfigureAwait(false);
            KeptPath = $"{path}.1";
        }

        return bytes;
    }

    private static byte[] ToBytes(string text, ReadOnlySpan<byte> old)
    {
        var bytes = SavedText.Encode(text, old);
        return bytes.Length <= RuleFileReader.MaxBytes
            ? bytes
            : throw new InvalidRulesException(
                [new RuleFault("rules", $"The rule file would have {bytes.Length} bytes; use at most {RuleFileReader.MaxBytes}.")]);
    }

    private void CheckVersion(long? expectedVersion)
    {
        if (expectedVersion is not { } expected)
        {
            return;
        }

        if (expected != Current.Version)
        {
            throw new RuleVersionConflictException(expected, Current.Version);
        }

        if (_lastError is InvalidRulesException)
        {
            throw new IOException(
                $"The rule file '{Path}' has a faulty edit that would be lost; correct the file, or replace the rules without a version. {_lastError.Message}");
        }
    }

    private async Task CheckHoldingGateAsync(string path, CancellationToken cancellationToken)
    {
        var content = await FileWatch.ReadSettledAsync(
            token => RuleFileContent.ReadAsync(path, token), read => read.Mark, _markSeen, _options, cancellationToken).ConfigureAwait(false);
        if (content is not null)
        {
            await JudgeAsync(content, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task JudgeAsync(RuleFileContent content, CancellationToken cancellationToken)
    {
        _markSeen = content.Mark;
        if (string.Equals(content.Mark, _markInForce, StringComparison.Ordinal))
        {
            Report(null, "matches the rules in force again");
            return;
        }

        IReadOnlyList<Rule> rules;
        try
        {
            rules = content.Parse();
        }
        catch (Exception e) when (e is InvalidRulesException or IOException)
        {
            Report(e, string.Create(CultureInfo.InvariantCulture, $"has faults; version {Current.Version} stays in force"));
            return;
        }

        if (!rules.SequenceEqual(Current.Rules) && !await TryPutInForceAsync(rules, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        _markInForce = content.Mark;
        (_rulesOfFile, _versionOfFile, _hasRulesNotInForce) = (rules, Current.Version, false);
        Report(null, string.Create(CultureInfo.InvariantCulture, $"was read; version {Current.Version} with {rules.Count} rules is in force"));
    }

    private async Task<bool> TryPutInForceAsync(IReadOnlyList<Rule> rules, CancellationToken cancellationToken)
    {
        var before = _rulesOfFile;
        try
        {
            // A version with the file's previous rules, such as that of a purge, is no competing edit.
            var basis = Current is var set && set.Rules.SequenceEqual(before) ? set.Version : _versionOfFile;
            _rulesOfFile = rules;
            await _store.ReplaceAsync(rules, _isWritten ? basis : null, EditNote.File, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (RuleVersionConflictException) when (rules.SequenceEqual(Current.Rules))
        {
            // Another silo got the same file at the same time.
            return true;
        }
        catch (RuleVersionConflictException e)
        {
            // Another edit came first. Its rules are written to the file, and a copy of the current file is kept beside it.
            (_rulesOfFile, _hasRulesNotInForce) = (before, true);
            Report(e, string.Create(CultureInfo.InvariantCulture, $"was edited while the rules were changed elsewhere; version {Current.Version} stays in force"));
        }
        catch (FailureException e)
        {
            // The next check tries again, without a second report.
            (_rulesOfFile, _markSeen) = (before, "");
            if (_lastError is not FailureException)
            {
                Report(e, "was read, but the cluster did not accept its rules; the server will try again");
            }
        }

        return false;
    }

    private void Report(Exception? error, string news)
    {
        _lastError = error;
        var message = $"The rule file '{Path}' {news}.";
        Reported?.Invoke(new RuleFileReport(Current, error, error is null ? message : $"{message}{Environment.NewLine}{error.Message}"));
    }
}
