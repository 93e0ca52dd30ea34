using Microsoft.Extensions.Logging;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Rules;

/// <content>Fetches the rules, and follows their changes.</content>
public sealed partial class ClusterRules
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);
    private Task<bool>? _fetching;
    private volatile Exception? _lastFailure;
    private long _fetchAgainAt = long.MinValue;
    private long _warnAgainAt = long.MinValue;
    private long _failingSince = long.MinValue;

    /// <summary>How long every attempt to reach the cluster's rules has failed, or null when the last one succeeded.</summary>
    public TimeSpan? UnreachableFor =>
        Volatile.Read(ref _failingSince) is var since && since == long.MinValue ? null : _time.GetElapsedTime(since);

    /// <summary>
    /// Makes sure that this process has at least this version of the rules, and fetches them if necessary. A failure causes no exception:
    /// the current rules stay in force, and the next attempt to reach the cluster is made one
    /// <see cref="ClusterRulesOptions.PollInterval"/> later. That is also the longest wait.
    /// </summary>
    /// <param name="version">The required version.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Whether the cluster has answered with this version or a newer one.</returns>
    public ValueTask<bool> EnsureAsync(long version, CancellationToken cancellationToken) =>
        Volatile.Read(ref _seenVersion) >= version ? new(true) : FetchAsync(version, cancellationToken);

    /// <summary>
    /// Reports that the cluster has rules of this version. If they are not known here, they are fetched in the background.
    /// </summary>
    public void Expect(long version)
    {
        if (Volatile.Read(ref _seenVersion) < version)
        {
            // A failure is logged, and the next caller tries again.
            _ = Fetch();
        }
    }

    /// <summary>The latest versions of the rules and of the overrides that have arrived here.</summary>
    internal (long Rules, long Overrides) SeenVersions => (Volatile.Read(ref _seenVersion), Volatile.Read(ref _overridesVersion));

    /// <summary>Waits for an edit on behalf of another silo.</summary>
    internal Task<RuleSetWire?> PassRulesAsync(long version, long overridesVersion) =>
        Grain.WatchAsync(version, overridesVersion, CancellationToken.None).AsTask();

    /// <summary>Fetches overrides on behalf of another silo.</summary>
    internal async Task<OverridePagesWire?> PassOverridesAsync(long after) =>
        await Grain.GetOverridesAsync(after, CancellationToken.None).ConfigureAwait(false);

    /// <summary>Accepts what another silo has fetched for this one, as far as it is newer.</summary>
    internal void TakePassed(RuleSetWire? set, OverridePagesWire? overrides)
    {
        // A silo that starts must reach the rule grain itself, because it offers its own rules.
        if (_known is null)
        {
            return;
        }

        if (set is not null)
        {
            Take(set);
        }

        Take(overrides?.Pages ?? []);
    }

    /// <summary>Ends the warnings of failed fetches, because the host is about to leave the cluster.</summary>
    internal void ExpectDisconnect() => Volatile.Write(ref _warnAgainAt, long.MaxValue);

    private async ValueTask<bool> FetchAsync(long version, CancellationToken cancellationToken)
    {
        try
        {
            if (Fetch() is { } fetching)
            {
                await fetching.WaitAsync(Timeouts.OfStep(_options.PollInterval, _time), _time, cancellationToken).ConfigureAwait(false);
            }

            // The running fetch may have started before that version existed.
            if (Volatile.Read(ref _seenVersion) < version && Fetch() is { } again)
            {
                await again.WaitAsync(Timeouts.OfStep(_options.PollInterval, _time), _time, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (TimeoutException)
        {
            // The fetch continues, and may be complete for the next caller.
        }

        return Volatile.Read(ref _seenVersion) >= version;
    }

    /// <summary>Returns the running fetch, which all callers share, or starts one. Null when one has just failed.</summary>
    private Task<bool>? Fetch()
    {
        lock (_gate)
        {
            if (_fetching is { IsCompleted: false } underWay)
            {
                return underWay;
            }

            if (_fetching is { Result: false } && _time.GetTimestamp() < _fetchAgainAt)
            {
                return null;
            }

            // The fetch must not be a part of the caller's grain call, which may end earlier.
            using (ExecutionContext.SuppressFlow())
            {
                return _fetching = Task.Run(FetchOnceAsync, CancellationToken.None);
            }
        }
    }

    private async Task<bool> FetchOnceAsync()
    {
        var isFetched = await TryAsync(PollAsync, _loops.Stopping).ConfigureAwait(false);
        if (!isFetched)
        {
            _fetchAgainAt = TimestampAfter(_options.PollInterval);
        }

        return isFetched;
    }

    private async Task FetchFirstAsync(RuleSetWire? seed, TimeSpan patience, CancellationToken cancellationToken)
    {
        var startedAt = _time.GetTimestamp();
        var retry = FirstRetry < _options.PollInterval ? FirstRetry : _options.PollInterval;
        while (true)
        {
            await TryAsync(
                async token =>
                {
                    // This comes first, because requests are answered as soon as the rules are known.
                    await FetchOverridesAsync(token).ConfigureAwait(false);
                    Take(seed is null
                        ? await Grain.GetAsync(token).ConfigureAwait(false)
                        : await Grain.OfferAsync(seed, token).ConfigureAwait(false));
                },
                cancellationToken).ConfigureAwait(false);
            if (_known is not null)
            {
                return;
            }

            if (patience != Timeout.InfiniteTimeSpan && _time.GetElapsedTime(startedAt) >= patience)
            {
                throw new TimeoutException(
                    $"The cluster's rules could not be fetched within {patience}; check that a silo has AddThrottleGrains, and that its storage 'throttle' answers.",
                    _lastFailure);
            }

            await DelayAsync(retry, cancellationToken).ConfigureAwait(false);
            retry = retry * 2 < _options.PollInterval ? retry * 2 : _options.PollInterval;
        }
    }

    private async Task FollowAsync(CancellationToken stopping)
    {
        var isWatching = true;
        while (!stopping.IsCancellationRequested)
        {
            var watch = TryAsync(WatchAsync, stopping);
            if (!isWatching)
            {
                // Poll until the long poll works again.
                await PollUntilAsync(watch, stopping).ConfigureAwait(false);
            }

            isWatching = await watch.ConfigureAwait(false);
            if (!isWatching)
            {
                await DelayAsync(_options.PollInterval, stopping).ConfigureAwait(false);
                await TryAsync(PollAsync, stopping).ConfigureAwait(false);
            }
        }
    }

    private async Task PollUntilAsync(Task watch, CancellationToken stopping)
    {
        while (true)
        {
            await Task.WhenAny(watch, DelayAsync(_options.PollInterval, stopping)).ConfigureAwait(false);
            if (watch.IsCompleted || stopping.IsCancellationRequested)
            {
                return;
            }

            await TryAsync(PollAsync, stopping).ConfigureAwait(false);
        }
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        var before = Before();

        // The grain gets no cancellation token. If its silo was lost, this process could not stop before Orleans had tried to cancel the call for 30 s.
        var watch = Grain.WatchAsync(before.SeenVersion, Volatile.Read(ref _overridesVersion), CancellationToken.None).AsTask();
        if (await watch.WaitAsync(cancellationToken).ConfigureAwait(false) is { } wire)
        {
            await TakeOrOfferAsync(wire, before, cancellationToken).ConfigureAwait(false);
        }

        await FetchOverridesAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        var before = Before();
        await TakeOrOfferAsync(await Grain.GetAsync(cancellationToken).ConfigureAwait(false), before, cancellationToken).ConfigureAwait(false);
        await FetchOverridesAsync(cancellationToken).ConfigureAwait(false);
    }

    private (Known? Known, long SeenVersion) Before() => (_known, Volatile.Read(ref _seenVersion));

    /// <summary>
    /// Handles an answer of the cluster. If its version is older than the one known before the call, the cluster has lost its rules. If it
    /// is only older than rules that arrived during the call, it is ignored.
    /// </summary>
    private async Task TakeOrOfferAsync(RuleSetWire wire, (Known? Known, long SeenVersion) before, CancellationToken cancellationToken)
    {
        if (before.Known is { } known && wire.Version < known.Set.Version)
        {
            LogOffered(_log, wire.Version, known.Set.Version);
            wire = await Grain.OfferAsync(known.Wire, cancellationToken).ConfigureAwait(false);
        }

        Take(wire);
        if (wire.Version < before.SeenVersion)
        {
            // The exception delays the next attempt. Otherwise the long poll would return the same answer at once, again and again.
            throw new InvalidOperationException(
                $"The cluster is at version {wire.Version} of its rules, and version {before.SeenVersion} was seen before.");
        }
    }

    /// <returns>Whether the call succeeded. A failure is logged, at most once a minute.</returns>
    private async Task<bool> TryAsync(Func<CancellationToken, Task> call, CancellationToken cancellationToken)
    {
        try
        {
            await call(cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _failingSince, long.MinValue);
            return true;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            _lastFailure = e;
            Interlocked.CompareExchange(ref _failingSince, _time.GetTimestamp(), long.MinValue);
            if (_time.GetTimestamp() >= Volatile.Read(ref _warnAgainAt))
            {
                Volatile.Write(ref _warnAgainAt, TimestampAfter(WarningInterval));
                LogUnreachable(_log, e, _options.PollInterval);
            }

            return false;
        }
        catch (Exception)
        {
            return false;
        }
    }

    private long TimestampAfter(TimeSpan duration) =>
        _time.GetTimestamp() + (long)(duration.TotalSeconds * _time.TimestampFrequency);

    // Starting and following never run at the same time, so only one of them uses the random numbers.
    private Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        Task.Delay(delay * (0.75 + (_jitter.NextDouble() / 2)), _time, cancellationToken);

    [LoggerMessage(1, LogLevel.Information, "The rules of version {Version} are in force here: {Count} of them")]
    private static partial void LogTaken(ILogger log, long version, int count);

    [LoggerMessage(2, LogLevel.Error, "The cluster's rules of version {Version} cannot be read by this version of Throttle; the present ones stay in force")]
    private static partial void LogUnreadable(ILogger log, Exception reason, long version);

    [LoggerMessage(3, LogLevel.Warning, "The cluster's rules cannot be reached; trying again about every {PollInterval}")]
    private static partial void LogUnreachable(ILogger log, Exception reason, TimeSpan pollInterval);

    [LoggerMessage(4, LogLevel.Warning, "The cluster has lost its rules: it is at version {Theirs}, and is given version {Ours}")]
    private static partial void LogOffered(ILogger log, long theirs, long ours);

    [LoggerMessage(5, LogLevel.Error, "The rules could not be replaced (failure {Id})")]
    private static partial void LogNotReplaced(ILogger log, Exception reason, string? id);
}
