namespace Throttle.Core.Rules;

/// <summary>The current rules, and how to change them.</summary>
public interface IRules
{
    /// <summary>The current rules. The set is immutable and safe to use from any thread.</summary>
    RuleSet Current { get; }

    /// <summary>Raised after a new set is in force, in the order of versions.</summary>
    event Action<RuleSet> Changed;

    /// <summary>Replaces all rules at once, or changes nothing.</summary>
    /// <param name="rules">The new rules, in order.</param>
    /// <param name="expectedVersion">The version on which the change is based, or null to overwrite any version.</param>
    /// <param name="note">Who makes the edit, and why; null for <see cref="EditNote.Program"/>.</param>
    /// <param name="cancellationToken">Cancels the call before anything has changed.</param>
    /// <exception cref="InvalidRulesException">The rules are invalid; the exception lists every fault.</exception>
    /// <exception cref="RuleVersionConflictException">Somebody else has changed the rules in the meantime.</exception>
    /// <exception cref="IOException">The rules could not be saved. The current ones have not changed.</exception>
    /// <exception cref="Failures.FailureException">
    /// The rules could not be stored, or the cluster did not answer. Read the current rules before you try again.
    /// </exception>
    ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Ends all buckets of a rule for good, with their balances, quotas, holds, leases and remembered ids. The rules get a new version, and stay
    /// as they are. No rollback undoes a purge. Overrides and queued work are kept.
    /// </summary>
    /// <param name="ruleId">The id of a rule. For a removed rule, the id under which its buckets are kept; see <see cref="Rule.Buckets"/>.</param>
    /// <param name="expectedVersion">The version that the rules must have, or null for any. With a version, a repeated call cannot purge twice.</param>
    /// <param name="note">Who purges, and why; null for <see cref="EditNote.Program"/>.</param>
    /// <param name="cancellationToken">Cancels the call before anything has changed.</param>
    /// <exception cref="ArgumentException">The id is invalid, or a renamed rule has its buckets.</exception>
    /// <exception cref="InvalidRulesException">A silo of the cluster is too old for a purge.</exception>
    /// <exception cref="RuleVersionConflictException">Somebody else has changed the rules in the meantime.</exception>
    /// <exception cref="Failures.FailureException">The purge could not be stored, or the cluster did not answer.</exception>
    /// <exception cref="NotSupportedException">This is an application's own implementation, which does not pass the call on.</exception>
    ValueTask<RuleSet> PurgeAsync(string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot purge buckets.");

    /// <summary>The overrides in force in this process. It is always the same object.</summary>
    KeyOverrides Overrides { get; }

    /// <summary>Sets the override of a key or a pattern. When this returns, it is in force in this process.</summary>
    /// <remarks>A stored plan applies again after a limit, a block or a trial. Setting a plan does not lift a block.</remarks>
    /// <returns>The override that it replaced, or null.</returns>
    /// <exception cref="UnknownRuleException">There is no such rule.</exception>
    /// <exception cref="InvalidRulesException">The override is invalid; the exception lists every fault.</exception>
    /// <exception cref="Failures.FailureException">The override could not be stored, or the cluster did not answer.</exception>
    ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default);

    /// <summary>Removes the override of a key or a pattern. A stored plan beneath it applies again.</summary>
    /// <param name="rule">The id of the rule, which need not exist.</param>
    /// <param name="key">The key or the pattern, in any spelling. An override that is stored with exactly this spelling comes first.</param>
    /// <param name="note">Who removes it, and why; null for <see cref="EditNote.Program"/>.</param>
    /// <param name="cancellationToken">Cancels the call before anything has changed.</param>
    /// <returns>The override; null if there was none.</returns>
    /// <exception cref="Failures.FailureException">The change could not be stored, or the cluster did not answer.</exception>
    ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default);
}
