using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Finds rules that only the history still has.</summary>
internal static class RemovedRules
{
    /// <summary>Returns the last form of a removed rule; null if the history has none with this id.</summary>
    public static async Task<Rule?> FindAsync(IRuleHistory? history, string id, CancellationToken cancellationToken)
    {
        var kept = history is null ? [] : await history.ListAsync(null, IRuleHistory.MaxVersions, cancellationToken).ConfigureAwait(false);
        foreach (var (_, older) in kept.Zip(kept.Skip(1)).Where(pair => pair.First.Removed > 0))
        {
            var past = await history!.FindAsync(older.Number, cancellationToken).ConfigureAwait(false);
            if (past?.Rules.FirstOrDefault(rule => rule.Id == id) is { } found)
            {
                return found;
            }
        }

        return null;
    }
}
