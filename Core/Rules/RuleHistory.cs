namespace Throttle.Core.Rules;

/// <summary>
/// The last versions of the rules of one process. It keeps fewer than <see cref="IRuleHistory.MaxVersions"/> if their edits changed more
/// than <see cref="MaxChangedRules"/> rules together, so that its memory is bounded. Safe from any number of threads.
/// </summary>
/// <param name="time">The clock for the instants of edits; null for the system clock.</param>
public sealed class RuleHistory(TimeProvider? time = null) : IRuleHistory
{
    /// <summary>The most changed rules that are kept for all versions together.</summary>
    public const int MaxChangedRules = 100_000;

    private readonly Lock _gate = new();
    private readonly List<Step> _steps = [];
    private IReadOnlyList<Rule> _latest = [];
    private int _changedRules;

    /// <summary>Raised after each new version, in order and under a lock. A handler must be quick, and must not throw.</summary>
    public event Action<PastRules>? Added;

    /// <summary>The latest version; null if there is none yet.</summary>
    public PastRules? Latest
    {
        get
        {
            lock (_gate)
            {
                return _steps is [.., var last] ? new(last.Version, _latest) : null;
            }
        }
    }

    /// <summary>Adds a version that begins now.</summary>
    /// <param name="set">The rules. Their version must be larger than that of the latest ones.</param>
    /// <param name="note">Who made the edit, and why.</param>
    public void Add(RuleSet set, EditNote note) => Restore(set, (time ?? TimeProvider.System).GetUtcNow(), note, isNew: true);

    /// <summary>Adds a version that was saved earlier. <see cref="Added"/> is not raised.</summary>
    /// <param name="set">The rules. Their version must be larger than that of the latest ones.</param>
    /// <param name="at">The instant of the edit.</param>
    /// <param name="note">Who made the edit, and why.</param>
    public void Restore(RuleSet set, DateTimeOffset at, EditNote note) => Restore(set, at, note, isNew: false);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<RuleVersion>> ListAsync(long? before, int limit, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            return new([.. _steps.AsEnumerable().Reverse().Select(step => step.Version).Where(version => version.Number < (before ?? long.MaxValue)).Take(limit)]);
        }
    }

    /// <inheritdoc/>
    public ValueTask<PastRules?> FindAsync(long version, CancellationToken cancellationToken = default)
    {
        Step[] steps;
        IReadOnlyList<Rule> rules;
        lock (_gate)
        {
            (steps, rules) = ([.. _steps], _latest);
        }

        for (var i = steps.Length - 1; i >= 0 && steps[i].Version.Number >= version; i--)
        {
            if (steps[i].Version.Number == version)
            {
                return new(new PastRules(steps[i].Version, rules));
            }

            rules = steps[i].Undo.Apply(rules);
        }

        return new((PastRules?)null);
    }

    private void Restore(RuleSet set, DateTimeOffset at, EditNote note, bool isNew)
    {
        ArgumentNullException.ThrowIfNull(set);
        ArgumentNullException.ThrowIfNull(note);
        lock (_gate)
        {
            if (_steps is [.., var last] && last.Version.Number >= set.Version)
            {
                throw new ArgumentException($"The version is {set.Version}; use more than {last.Version.Number}, the latest one.", nameof(set));
            }

            var step = new Step(RuleVersion.Of(set, _latest, at, note), RuleDelta.Between(set.Rules, _latest));
            _steps.Add(step);
            _changedRules += step.Undo.Rules.Count;
            _latest = set.Rules;
            Trim();
            if (isNew)
            {
                Added?.Invoke(new(step.Version, _latest));
            }
        }
    }

    private void Trim()
    {
        while (_steps.Count > IRuleHistory.MaxVersions || (_steps.Count > 1 && _changedRules > MaxChangedRules))
        {
            _changedRules -= _steps[0].Undo.Rules.Count;
            _steps.RemoveAt(0);
        }
    }

    /// <param name="Version">The version.</param>
    /// <param name="Undo">Turns its rules into those of the version before.</param>
    private sealed record Step(RuleVersion Version, RuleDelta Undo);
}
