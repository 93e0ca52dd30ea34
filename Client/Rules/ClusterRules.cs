using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Rules;

/// <summary>
/// The cluster's rules in one process: a compiled set that is kept up to date by a long poll to <see cref="IRuleGrain"/>. While the long
/// poll fails, the rules are fetched periodically. The version never decreases. Safe from any number of threads.
/// </summary>
/// <remarks>
/// <para>If the cluster's storage has lost its rules, this process sends it the ones it knows.</para>
/// <para>If this version of Throttle cannot read a set, it logs an error and keeps the current one.</para>
/// <para><see cref="Changed"/> is raised for one set at a time, in the order of versions. A version may be skipped. A handler must not
/// throw, and must not wait for an edit.</para>
/// </remarks>
public sealed partial class ClusterRules : IRules, IDisposable
{
    private readonly IGrainFactory _grains;
    private readonly ClusterRulesOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger<ClusterRules> _log;
    private readonly FailureLog _failures;
    private readonly Random _jitter;
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly BackgroundLoops _loops;
    private readonly bool _isOfReplica;
    private volatile Known? _known;
    private long _seenVersion;
    private Task? _starting;

    /// <summary>Creates the object. The rules are unknown until <see cref="StartAsync"/> has fetched them.</summary>
    /// <param name="grains">The cluster client, or the grain factory of a silo.</param>
    /// <param name="options">How to follow the rules.</param>
    /// <param name="time">The clock for polling.</param>
    /// <param name="log">Records when the rules change, cannot be fetched, or cannot be read.</param>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public ClusterRules(IGrainFactory grains, ClusterRulesOptions options, TimeProvider time, ILogger<ClusterRules> log)
    {
        ArgumentNullException.ThrowIfNull(grains);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(time);
        ArgumentNullException.ThrowIfNull(log);
        if (options.PollInterval < ClusterRulesOptions.MinPollInterval || options.PollInterval > ClusterRulesOptions.MaxPollInterval)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                options.PollInterval,
                $"PollInterval is {options.PollInterval}; use {ClusterRulesOptions.MinPollInterval} to {ClusterRulesOptions.MaxPollInterval}.");
        }

        if (options.StartTimeout <= TimeSpan.Zero && options.StartTimeout != Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), options.StartTimeout, $"StartTimeout is {options.StartTimeout}; use more than zero, or Timeout.InfiniteTimeSpan.");
        }

        (_grains, _options, _time, _log) = (grains, options, time, log);
        _failures = new((failure, _, thrown) => LogNotReplaced(log, thrown, failure.Id), TimeProvider.System);
        _loops = new(time, log);
        _jitter = new(options.JitterSeed ?? RandomNumberGenerator.GetInt32(int.MaxValue));
    }

    /// <inheritdoc/>
    public event Action<RuleSet>? Changed;

    /// <inheritdoc/>
    /// <exception cref="InvalidOperationException">The rules are not known yet: <see cref="Ready"/> has not completed.</exception>
    public RuleSet Current => (_known ?? throw new InvalidOperationException(
        "The cluster's rules are not known yet: wait for ClusterRules.Ready, which completes once they were fetched.")).Set;

    /// <summary>The reason why the cluster's latest rules are not in force here; null if they are.</summary>
    internal Exception? Unreadable { get; private set; }

    /// <summary>Completes when the rules are known. It never fails; if they are never fetched, it never completes.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Whether the rules are no longer followed.</summary>
    internal bool IsStopped => _loops.Stopping.IsCancellationRequested;

    /// <summary>Checks edits before they are sent; null to leave that to the rule grain.</summary>
    internal RuleGate? Gate { get; init; }

    /// <summary>The application of a private silo; null for any other process.</summary>
    internal ReplicaState? Replica
    {
        init
        {
            _isOfReplica = value is not null;
            Overrides = value?.Overrides ?? Overrides;

            // The application still has these overrides, and only a newer page removes one.
            Take(value?.EarlierRules?.KnownPages() ?? []);
        }
    }

    // A client can make a reference only after it has connected, and services such as the middleware are created before.
    private IRuleGrain Grain => field ??= _grains.GetRuleGrain();

    /// <summary>
    /// Returns the version that introduced a rule's current buckets. A bucket that was last used under an older version must be reset. Null
    /// when the set is not the current one, or has no such rule.
    /// </summary>
    public long? BucketsSince(RuleSet set, string ruleId)
    {
        ArgumentNullException.ThrowIfNull(set);
        return ReferenceEquals(_known?.Set, set) && set.IndexOf(ruleId) >= 0 ? set.MarksOf(set.BucketsIdOf(ruleId)).BucketsSince : null;
    }

    /// <summary>Waits until the rules are known, however long that takes, and follows their changes from then on.</summary>
    /// <param name="seed">
    /// The rules of a silo's rule file, for a cluster that has no rules yet. They are offered as version 1, so a cluster that has rules
    /// keeps them. Null for clients.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidOperationException">The method was called before.</exception>
    public Task StartAsync(RuleSet? seed, CancellationToken cancellationToken) =>
        BeginAsync(seed is null ? null : RuleSetWire.From(seed), Timeout.InfiniteTimeSpan, cancellationToken);

    /// <summary>Starts for a host, which gives up after <see cref="ClusterRulesOptions.StartTimeout"/>.</summary>
    /// <exception cref="TimeoutException">The rules are still unknown. The inner exception is the last failure.</exception>
    internal Task StartInTimeAsync(RuleSetWire? seed, CancellationToken cancellationToken) =>
        BeginAsync(seed, _options.StartTimeout, cancellationToken);

    private async Task BeginAsync(RuleSetWire? seed, TimeSpan patience, CancellationToken cancellationToken)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _starting, started.Task, null) is not null)
        {
            throw new InvalidOperationException("The rules are followed already; start them once.");
        }

        try
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _loops.Stopping);
            await FetchFirstAsync(seed is null ? null : seed with { Version = 1 }, patience, ending.Token).ConfigureAwait(false);
            _loops.Run("The watch for the cluster's rules", () => Task.Run(() => FollowAsync(_loops.Stopping), CancellationToken.None));
        }
        finally
        {
            started.SetResult();
        }
    }

    /// <summary>Stops following the rules. The current ones stay in force.</summary>
    public async Task StopAsync()
    {
        await _loops.CancelAsync().ConfigureAwait(false);

        // A start that is under way may still add its loop.
        await (_starting ?? Task.CompletedTask).ConfigureAwait(false);
        await _loops.StopAsync().ConfigureAwait(false);
    }

    /// <summary>The same as <see cref="StopAsync"/>, without waiting.</summary>
    public void Dispose() => _loops.Dispose();

    /// <inheritdoc/>
    /// <remarks>
    /// When this returns, the new set is in force in this process. The other members of the cluster learn about it by their long polls.
    /// </remarks>
    public async ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(rules);
        cancellationToken.ThrowIfCancellationRequested();

        // Creating the set validates it, so that every fault is reported here, without a call.
        var set = new RuleSet(rules);
        if (Gate?.FindFaults(set) is { Count: > 0 } faults)
        {
            throw new InvalidRulesException(faults);
        }

        RuleWire[] wanted = [.. set.Rules.Select(RuleWire.From)];
        var (author, comment) = note ?? EditNote.Program;
        return await EditAsync(() => Grain.ReplaceAsync(wanted, expectedVersion, author, comment, cancellationToken), expectedVersion, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    /// <remarks>Each bucket ends its state when it is next used under the new version. Until then, its record stays in storage.</remarks>
    public async ValueTask<RuleSet> PurgeAsync(string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var (grain, (author, comment)) = (Grain.AsReference<IPurgeGrain>(), (note ?? EditNote.Program).ForPurge(ruleId));
        return await EditAsync(() => grain.PurgeAsync(ruleId, expectedVersion, author, comment, cancellationToken), expectedVersion, cancellationToken).ConfigureAwait(false);
    }

    private async Task<RuleSet> EditAsync(Func<ValueTask<RuleEditReply>> edit, long? expectedVersion, CancellationToken cancellationToken)
    {
        RuleEditReply reply;
        try
        {
            reply = await SendAsync(edit, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not ArgumentException && !cancellationToken.IsCancellationRequested)
        {
            throw new FailureException(_failures.Tell(FailureReason.OwnerUnreachable, IRuleGrain.Key, e));
        }

        Take(reply.Rules);
        if (reply.IsConflict)
        {
            throw new RuleVersionConflictException(expectedVersion ?? 0, reply.Rules.Version);
        }

        var known = _known;
        return known?.Set.Version == reply.Rules.Version ? known.Set : reply.Rules.ToRuleSet();
    }

    private async Task<RuleEditReply> SendAsync(Func<ValueTask<RuleEditReply>> edit, CancellationToken cancellationToken)
    {
        var before = _known;
        var reply = await edit().ConfigureAwait(false);
        if (before is not null && reply.Rules.Version < before.Set.Version + (reply.IsConflict ? 0 : 1))
        {
            // The cluster has lost its rules, and has given this edit a version that was used before. Nobody would notice the change.
            LogOffered(_log, reply.Rules.Version, before.Set.Version);
            await Grain.OfferAsync(before.Wire, cancellationToken).ConfigureAwait(false);
            reply = await edit().ConfigureAwait(false);
        }

        return reply;
    }

    /// <summary>
    /// Accepts a set from the cluster, if it is newer. An unreadable set counts as seen, so that it is not fetched and reported again and
    /// again.
    /// </summary>
    private void Take(RuleSetWire wire)
    {
        lock (_gate)
        {
            if (wire.Version <= _seenVersion)
            {
                return;
            }

            var known = TryRead(wire);

            // The marks come first: a bucket that follows the new rules must find them.
            LeftRecords.Take((known ?? _known)?.Wire.StoredUntil);
            MemorySince.Take((known ?? _known)?.Wire.MemorySince);
            _known = known ?? _known;

            // This comes last: a thread that sees the version must also see its rules.
            Volatile.Write(ref _seenVersion, wire.Version);
            if (known is null)
            {
                return;
            }

            LogTaken(_log, known.Set.Version, known.Set.Rules.Length);
            _ready.TrySetResult();
            Changed?.Invoke(known.Set);
        }
    }

    private Known? TryRead(RuleSetWire wire)
    {
        try
        {
            var set = wire.ToRuleSet();
            var known = new Known(_isOfReplica ? set.ForReplica() : set, wire);
            Unreadable = null;
            return known;
        }
        catch (Exception e) when (e is FormatException or InvalidRulesException)
        {
            _lastFailure = e;
            Unreadable = e;
            LogUnreadable(_log, e, wire.Version);
            return null;
        }
    }

    private sealed record Known(RuleSet Set, RuleSetWire Wire);
}
