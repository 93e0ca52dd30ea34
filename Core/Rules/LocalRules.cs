namespace Throttle.Core.Rules;

/// <summary>Rules in memory. Each change increases the version by one. Safe from any number of threads.</summary>
/// <remarks>
/// <see cref="Changed"/> is raised on the thread that changes the rules, one set at a time and in the order of versions. A handler may
/// change the rules itself; that set is announced next. A handler must not throw.
/// </remarks>
public sealed class LocalRules : IRules
{
    private readonly Lock _gate = new();
    private readonly Queue<RuleSet> _unannounced = new();
    private readonly RuleHistory? _history;
    private readonly TimeProvider _time = TimeProvider.System;
    private volatile RuleSet _current;
    private bool _isAnnouncing;

    /// <summary>Creates the initial rules.</summary>
    /// <param name="rules">The rules, in order.</param>
    /// <param name="version">The version of these rules, 0 or more.</param>
    /// <exception cref="InvalidRulesException">The rules are invalid; the exception lists every fault.</exception>
    public LocalRules(IEnumerable<Rule> rules, long version = 1) => _current = new RuleSet(rules, version);

    /// <summary>Creates the initial rules, and keeps their versions in a history.</summary>
    /// <param name="rules">The rules, in order.</param>
    /// <param name="history">
    /// The earlier versions. If the latest one has the same rules, its version continues. Otherwise these rules are the next version.
    /// </param>
    /// <param name="overrides">The initial overrides; null for none.</param>
    /// <param name="time">The clock that tells which overrides have ended; null for the system clock.</param>
    /// <exception cref="InvalidRulesException">The rules are invalid; the exception lists every fault.</exception>
    public LocalRules(IEnumerable<Rule> rules, RuleHistory history, KeyOverrides? overrides = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(history);
        (_history, Overrides, _time) = (history, overrides ?? new(), time ?? TimeProvider.System);
        var latest = history.Latest;
        _current = new RuleSet(rules, latest?.Version.Number ?? 1);
        if (latest is null || !latest.Rules.SequenceEqual(_current.Rules))
        {
            _current = latest is null ? _current : new RuleSet(_current.Rules, _current.Version + 1);
            history.Add(_current, latest is null ? EditNote.Start : EditNote.File);
        }
    }

    /// <inheritdoc/>
    public event Action<RuleSet>? Changed;

    /// <inheritdoc/>
    public RuleSet Current => _current;

    /// <inheritdoc/>
    public ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(Replace(rules, expectedVersion, note));
    }

    /// <summary>The same as <see cref="ReplaceAsync"/>, without a task.</summary>
    public RuleSet Replace(IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null)
    {
        ArgumentNullException.ThrowIfNull(rules);
        return PutInForce(before => new(rules, before.Version + 1) { Purges = before.Purges }, expectedVersion, note);
    }

    /// <inheritdoc/>
    public ValueTask<RuleSet> PurgeAsync(string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(PutInForce(before => before.Purged(ruleId), expectedVersion, (note ?? EditNote.Program).ForPurge(ruleId)));
    }

    private RuleSet PutInForce(Func<RuleSet, RuleSet> change, long? expectedVersion, EditNote? note)
    {
        lock (_gate)
        {
            var version = _current.Version;
            if (expectedVersion is { } expected && expected != version)
            {
                throw new RuleVersionConflictException(expected, version);
            }

            var next = change(_current);
            if (Overrides.Clock is { } clock)
            {
                next.Past = PastLimits.After(_current.Past, _current.Rules, next, clock.Next());
            }

            _history?.Add(next, note ?? EditNote.Program);
            _current = next;
            _unannounced.Enqueue(next);
            Announce();
            return next;
        }
    }

    /// <inheritdoc/>
    public KeyOverrides Overrides { get; } = new();

    /// <summary>Overrides end by the clock of the buckets, which may be a virtual one.</summary>
    private long Now => Overrides.Clock?.Now ?? _time.GetUtcNow().UtcTicks;

    /// <inheritdoc/>
    public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        cancellationToken.ThrowIfCancellationRequested();
        value = value.StoredFor(Current);
        lock (_gate)
        {
            Overrides.MakeRoomFor(value, Now);
            return new(Overrides.SetOnTop(value, Now));
        }
    }

    /// <inheritdoc/>
    public ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var set = Current;
        var id = set.BucketsIdOf(rule);

        // An edit converts each bucket, and notes its overrides as followed.
        lock (_gate)
        {
            return new(Overrides.RemoveTop(id, key, Now) ?? Overrides.RemoveTop(id, KeyPattern.Normalize(set, rule, key), Now));
        }
    }

    private void Announce()
    {
        if (_isAnnouncing)
        {
            return;
        }

        _isAnnouncing = true;
        try
        {
            while (_unannounced.TryDequeue(out var set))
            {
                Changed?.Invoke(set);
            }
        }
        finally
        {
            _isAnnouncing = false;
        }
    }
}
