using Throttle.Core.Rules;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Files;

/// <summary>Keeps the rules of a read-only file in force. Each check compares the two anew, so a failed attempt is repeated.</summary>
/// <remarks>
/// Each silo has its own copy, and copies change at different times. A time stamp cannot order them, because Kubernetes writes an old
/// ConfigMap anew for each pod. Nor can the content, because a revert brings old content back. So a file applies at once only if nothing
/// suggests that it is old. Any other file waits until every silo has it.
/// </remarks>
internal sealed class RuleSource : FollowedFile<RuleFileContent, RuleSource.Content>
{
    private readonly string _path;
    private readonly TimeProvider _time;
    private readonly IRules _store;
    private readonly (IRuleHistory History, IRuleFileAgreement Agreement)? _cluster;
    private readonly SemaphoreSlim _applying = new(1);
    private RuleFileHistory? _past;
    private (Content File, RuleSet Set)? _lastMatch;
    private volatile Exception? _obstacle;

    /// <param name="path">The full path of the file.</param>
    /// <param name="first">The rules that the file had at the start.</param>
    /// <param name="store">The rules in force.</param>
    /// <param name="cluster">Null on a server that runs alone, whose file always applies.</param>
    /// <param name="options">The options of the watch.</param>
    public RuleSource(string path, IReadOnlyList<Rule> first, IRules store, (IRuleHistory, IRuleFileAgreement)? cluster, RuleFileOptions options)
        : base(path, "rule file", options, "", new(first, RuleFileHistory.FingerprintOf(first), null, null)) =>
        (_path, _time, _store, _cluster) = (path, options.Clock, store, cluster);

    /// <summary>The reason why the file is not in force; null if it is.</summary>
    public Exception? Fault => LastError ?? _obstacle;

    public override async Task CheckAsync(CancellationToken cancellationToken = default)
    {
        await _applying.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await base.CheckAsync(cancellationToken).ConfigureAwait(false);
            if (LastError is null)
            {
                Note(await ApplyAsync(Current, _store.Current, cancellationToken).ConfigureAwait(false));
            }
        }
        catch (RuleVersionConflictException)
        {
            // Another silo came first, usually with the same rules. The next check compares with its version.
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            Note(e is InvalidRulesException or ArgumentException ? e.Message : "The rules could not be stored; the server keeps trying.");
        }
        finally
        {
            _applying.Release();
        }
    }

    /// <summary>Checks the file now, and returns a message about its state.</summary>
    public async Task<string?> DescribeAsync(CancellationToken cancellationToken)
    {
        await CheckAsync(cancellationToken).ConfigureAwait(false);
        return StateOf(Fault?.Message);
    }

    protected override Task<RuleFileContent> ReadAsync(string path, CancellationToken cancellationToken) => RuleFileContent.ReadAsync(path, cancellationToken);

    protected override string MarkOf(RuleFileContent content) => content.Mark;

    protected override Content Parse(RuleFileContent content)
    {
        var rules = content.Parse();
        var fingerprint = RuleFileHistory.FingerprintOf(rules);
        return fingerprint == Current.Fingerprint ? Current : new(rules, fingerprint, Current.Fingerprint, _time.GetUtcNow());
    }

    protected override string Describe(Content value) => $"its rules have the fingerprint {value.Fingerprint}";

    /// <returns>The reason why the file has to wait; null if it is in force.</returns>
    private async Task<string?> ApplyAsync(Content file, RuleSet set, CancellationToken cancellationToken)
    {
        if (_lastMatch == (file, set) || file.Fingerprint == RuleFileHistory.FingerprintOf(set.Rules))
        {
            _lastMatch = (file, set);
            return null;
        }

        var obstacle = await FindObstacleAsync(file, set.Version, cancellationToken).ConfigureAwait(false);
        if (obstacle is null)
        {
            await _store.ReplaceAsync(file.Rules, set.Version, EditNote.File with { Comment = file.Fingerprint }, cancellationToken).ConfigureAwait(false);
        }

        return obstacle;
    }

    private async Task<string?> FindObstacleAsync(Content file, long version, CancellationToken cancellationToken)
    {
        if (_cluster is not var (history, agreement))
        {
            return null;
        }

        _past = _past?.Version == version ? _past : await RuleFileHistory.ReadAsync(history, version, cancellationToken).ConfigureAwait(false);
        if (_past.Files is not [var latest, ..] || latest.Fingerprint == file.Fingerprint)
        {
            // No other file came after this one. The rules were changed elsewhere, for example through a silo that allows edits.
            return null;
        }

        var wasInForce = _past.Files.Any(past => past.Fingerprint == file.Fingerprint) || _past.Edits.Contains(file.Fingerprint, StringComparer.Ordinal);
        var isWrittenLater = ReadWriteTime() > latest.At;
        var hasMissedLatest = file.Previous is not null && file.Previous != latest.Fingerprint;
        if (isWrittenLater && !wasInForce && !hasMissedLatest)
        {
            return null;
        }

        var isEverywhere = await agreement.ReportAsync($"{version} {file.Fingerprint}", cancellationToken).ConfigureAwait(false);

        // Agreement is not enough for a leftover: after a full stop, the first silo to start agrees with itself.
        var isLeftover = wasInForce && !isWrittenLater && !(file.ChangedAt > latest.At);
        return isLeftover ? "A newer file has replaced its rules. To return to them, write the file again on every silo."
            : isEverywhere ? null
            : "It may be older than the rules in force, so it applies as soon as every silo has it.";
    }

    /// <summary>Asks the open file, because a path gives the time of a symbolic link instead of its target's.</summary>
    private DateTimeOffset ReadWriteTime()
    {
        using var handle = File.OpenHandle(_path, share: FileShare.ReadWrite | FileShare.Delete);
        return File.GetLastWriteTimeUtc(handle);
    }

    private void Note(string? obstacle)
    {
        if (obstacle != _obstacle?.Message)
        {
            _obstacle = obstacle is null ? null : new InvalidOperationException(obstacle);
            Announce(_obstacle, StateOf(obstacle));
        }
    }

    private string StateOf(string? obstacle) =>
        obstacle is null ? $"The rule file '{_path}' is in force, as version {_store.Current.Version}." : $"The rule file '{_path}' is not in force. {obstacle}";

    /// <param name="Rules">The rules of the file.</param>
    /// <param name="Fingerprint">Identifies the rules.</param>
    /// <param name="Previous">The fingerprint before the file last changed; null if it has not changed since the start.</param>
    /// <param name="ChangedAt">The time at which this server saw that change.</param>
    internal sealed record Content(IReadOnlyList<Rule> Rules, string Fingerprint, string? Previous, DateTimeOffset? ChangedAt);
}
