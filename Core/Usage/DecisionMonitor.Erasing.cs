namespace Throttle.Core.Usage;

/// <content>Removes keys. The counts by rule stay.</content>
public sealed partial class DecisionMonitor
{
    /// <summary>Forgets keys, which are chosen by rule and key.</summary>
    internal void Erase(Func<string, string, bool> isErased)
    {
        lock (_gate)
        {
            _refusals.Remove(seen => isErased(seen.Rule, seen.Key));
            foreach (var (rule, activity) in _rules)
            {
                activity.Remove(key => isErased(rule, key));
            }

            foreach (var name in _watched.Keys.Where(name => isErased(name.Rule, name.Key)))
            {
                _watched.Remove(name);
            }

            SetWatchedKeys();
        }
    }
}
