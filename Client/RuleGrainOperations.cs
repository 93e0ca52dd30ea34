using System.ComponentModel;
using Throttle.Client.Deciding;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>Reads and edits single rules. An edit is in force for the caller's next call, and never undoes a concurrent edit of another rule.</summary>
/// <remarks>Completion shows these methods through <see cref="ThrottleGrainExtensions"/>.</remarks>
public static class RuleGrainOperations
{
    /// <summary>Returns all rules, in order.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<IReadOnlyList<Rule>> ListAsync(this IRuleGrain grain, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return Array.ConvertAll((await grain.GetAsync(cancellationToken).ConfigureAwait(false)).Rules, rule => rule.ToRule());
    }

    /// <summary>Returns the rule with this id; null if there is none.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<Rule?> GetAsync(this IRuleGrain grain, string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        return (await grain.ListAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault(rule => rule.Id == id);
    }

    /// <summary>Replaces the rule with the same id in its place, or adds the rule at the end. An equal rule makes no new version.</summary>
    /// <exception cref="InvalidRulesException">The rule is invalid; nothing has changed.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask SetAsync(this IRuleGrain grain, Rule rule, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(rule);
        await EditAsync(
            grain,
            rules => Array.Exists(rules, old => old.Id == rule.Id) ? Array.ConvertAll(rules, old => old.Id == rule.Id ? rule : old) : [.. rules, rule],
            cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Removes the rule with this id.</summary>
    /// <returns>Whether there was such a rule.</returns>
    /// <exception cref="InvalidRulesException">Another rule refers to this one; nothing has changed.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<bool> RemoveAsync(this IRuleGrain grain, string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        return EditAsync(grain, rules => Array.FindAll(rules, rule => rule.Id != id), cancellationToken);
    }

    /// <summary>Applies an edit to the latest rules. Each conflict means that another edit has succeeded, so the loop makes progress.</summary>
    private static async ValueTask<bool> EditAsync(IRuleGrain grain, Func<Rule[], Rule[]> edit, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(grain);
        while (true)
        {
            var current = await grain.GetAsync(cancellationToken);
            if (await CallersEngine.FindRulesAsync(grain) is { } cached)
            {
                await cached.EnsureAsync(current.Version, cancellationToken);
            }

            var before = Array.ConvertAll(current.Rules, rule => rule.ToRule());
            var after = edit(before);
            if (after.SequenceEqual(before))
            {
                // Another caller may have made the same edit a moment ago. A conflict changes nothing, and also waits until the silos have the rules.
                await grain.ReplaceAsync(current.Rules, expectedVersion: -1, EditNote.Program.Author, null, cancellationToken);
                return false;
            }

            if (await TryReplaceAsync(grain, new(after), current.Version, cancellationToken))
            {
                return true;
            }
        }
    }

    private static async Task<bool> TryReplaceAsync(IRuleGrain grain, RuleSet rules, long version, CancellationToken cancellationToken)
    {
        if (await CallersEngine.FindRulesAsync(grain) is not { } cached)
        {
            return !(await grain.ReplaceAsync([.. rules.Rules.Select(RuleWire.From)], version, EditNote.Program.Author, null, cancellationToken)).IsConflict;
        }

        try
        {
            // This also puts the edit in force for the caller's IThrottle.
            await cached.ReplaceAsync(rules.Rules, version, cancellationToken: cancellationToken);
            return true;
        }
        catch (RuleVersionConflictException)
        {
            return false;
        }
    }
}
