using System.Runtime.CompilerServices;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Finds rules that only the history still has.</summary>
internal static class RemovedRules
{
    /// <summary>Returns the last form of a removed rule; null if the history has none with this id.</summary>
    public static async Task<Rule?> FindAsync(IRuleHistory? history, string id, CancellationToken cancellationToken) =>
        await ListAsync(history, edit => edit.Removed > 0, cancellationToken).FirstOrDefaultAsync(rule => rule.Id == id, cancellationToken).ConfigureAwait(false);

    /// <summary>Returns every earlier form of every rule, the newest first. A form can occur several times, and can still be in force.</summary>
    public static IAsyncEnumerable<Rule> ListAsync(IRuleHistory? history, CancellationToken cancellationToken) =>
        ListAsync(history, edit => edit.Removed + edit.Changed > 0, cancellationToken);

    /// <summary>Returns the rules as they were before each of the chosen edits.</summary>
    private static async IAsyncEnumerable<Rule> ListAsync(
        IRuleHistory? history, Func<RuleVersion, bool> isChosen, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var kept = history is null ? [] : await history.ListAsync(null, IRuleHistory.MaxVersions, cancellationToken).ConfigureAwait(false);
        foreach (var (_, older) in kept.Zip(kept.Skip(1)).Where(pair => isChosen(pair.First)))
        {
            foreach (var rule in (await history!.FindAsync(older.Number, cancellationToken).ConfigureAwait(false))?.Rules ?? [])
            {
                yield return rule;
            }
        }
    }
}
