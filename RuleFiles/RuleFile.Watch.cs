using System.Globalization;
using Throttle.Core.Rules;

namespace Throttle.Server.RuleFiles;

/// <content>Keeps the file and the rules in force equal.</content>
public sealed partial class RuleFile
{
    private bool _isWritten = true;
    private long? _versionOfFile;
    private long? _missedVersion;
    private bool _hasRulesNotInForce;
    private volatile Task _writingBack = Task.CompletedTask;

    /// <summary>Whether the rules in force are the same as in the file.</summary>
    internal bool IsInStep => _rulesOfFile.SequenceEqual(Current.Rules);

    /// <summary>Keeps a failed write for the next start; null if the file does not decide at a start.</summary>
    internal MissedEdit? MissedEdit { get; set; }

    /// <summary>Whether the file is watched, and edits made elsewhere are written to it.</summary>
    internal bool IsFollowed => Path is not null && _isWritten;

    /// <summary>
    /// Keeps the rules in force in another store than memory, such as a cluster. Call this method before any other, and call
    /// <see cref="FollowAsync"/> as soon as the store is ready.
    /// </summary>
    /// <param name="store">The store of the rules in force.</param>
    /// <param name="isFollowed">Whether the file is watched, and edits made elsewhere are written to it. Otherwise only
    /// <see cref="CheckAsync"/> reads it.</param>
    public IRules Over(IRules store, bool isFollowed)
    {
        ArgumentNullException.ThrowIfNull(store);
        (_store, _isWritten) = (store, isFollowed);
        return this;
    }

    /// <summary>Starts to synchronize the file and the rules in force.</summary>
    /// <param name="isSource">
    /// Whether the file decides if the two differ, because no other server changes the rules. Otherwise both stay as they are until either is edited.
    /// </param>
    /// <param name="cancellationToken">Cancels the change of the rules.</param>
    public async Task FollowAsync(bool isSource = false, CancellationToken cancellationToken = default)
    {
        if (Path is null)
        {
            return;
        }

        _versionOfFile = Current.Version;
        if (_isWritten && MissedEdit?.IsOf(_markInForce, Current.Version) == true)
        {
            await WriteBackAsync().ConfigureAwait(false);
        }
        else if (!IsInStep && isSource && _isWritten)
        {
            // Every edit made elsewhere was written to the file, so the file was edited while the server was stopped.
            await TryPutInForceAsync(_rulesOfFile, cancellationToken).ConfigureAwait(false);
            _versionOfFile = Current.Version;
        }
        else if (!IsInStep)
        {
            _hasRulesNotInForce = true;
            Reported?.Invoke(new RuleFileReport(
                Current,
                new InvalidOperationException("Other rules are in force."),
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Other rules are already in force, version {Current.Version}, so the different rules of '{Path}' are not used. To apply them, run 'throttle rules apply {Path}'.")));
        }

        if (_isWritten)
        {
            _store.Changed += WriteLater;
            _watch = Watch(Path);
        }
    }

    /// <summary>Completes when a followed file has the rules in force, or the failure to write them was reported.</summary>
    internal Task FlushAsync() => IsFollowed ? Task.Run(WriteBackAsync, CancellationToken.None) : Task.CompletedTask;

    /// <summary>Checks the file after each possible change, until the watch is disposed.</summary>
    private FileWatch Watch(string path)
    {
        var name = System.IO.Path.GetFileName(path);

        // Kubernetes and others replace a link to a folder beside the file, such as ..data.
        bool Concerns(string? changed) =>
            string.Equals(changed, name, StringComparison.Ordinal) || changed?.StartsWith("..", StringComparison.Ordinal) == true;
        return new FileWatch(System.IO.Path.GetDirectoryName(path)!, Concerns, _options, CheckKeepingOnAsync);
    }

    /// <summary>Checks the file once. The watch continues if a handler throws, and <see cref="LastError"/> has the exception.</summary>
    private async Task CheckKeepingOnAsync(CancellationToken cancellationToken)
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

    /// <summary>Writes rules to the file that changed elsewhere. Edits through this class are already in the file.</summary>
    private void WriteLater(RuleSet set)
    {
        if (!set.Rules.SequenceEqual(_rulesOfFile))
        {
            _writingBack = Task.Run(WriteBackAsync, CancellationToken.None);
        }
    }

    private async Task WriteBackAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        try
        {
            // Handle an edit of the file first that nobody has seen yet. It comes too late, so a copy of it is kept.
            await CheckHoldingGateAsync(Path!, CancellationToken.None).ConfigureAwait(false);
            var set = Current;
            if (Volatile.Read(ref _isDisposed) == 0 && !set.Rules.SequenceEqual(_rulesOfFile))
            {
                var old = await RuleFileContent.ReadAsync(Path!, CancellationToken.None).ConfigureAwait(false);

                // Before the write: a file that cannot be written must still be able to change the rules.
                _versionOfFile = set.Version;
                await WriteAsync(set.Rules, Path!, old, CancellationToken.None).ConfigureAwait(false);
                MissedEdit?.Forget();
                Report(null, string.Create(CultureInfo.InvariantCulture, $"was updated, because the rules were changed elsewhere; version {set.Version} is in force"));
            }
        }
        catch (Exception e)
        {
            await ReportMissedEditAsync(e).ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task ReportMissedEditAsync(Exception reason)
    {
        // Both the change and a flush try to write a version.
        var version = Current.Version;
        if (version == _missedVersion)
        {
            _lastError = reason;
            return;
        }

        _missedVersion = version;
        var noting = MissedEdit?.NoteAsync(_markInForce, version) ?? Task.CompletedTask;
        await noting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var effect = noting.IsCompletedSuccessfully ? "" : ", and the next start will apply it";
        Report(reason, $"could not be updated and differs from the rules in force{effect}");
    }
}
