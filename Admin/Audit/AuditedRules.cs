using System.Globalization;
using Throttle.Core.Audit;
using Throttle.Core.Rules;

namespace Throttle.Server.Audit;

/// <summary>Records each edit of the rules through this server: over HTTP, and of the rule file. Unchanged rules are no edit.</summary>
internal sealed class AuditedRules(IRules store, AuditTrail trail, IRuleHistory? history) : IRules
{
    private const string NoOverride = "none";
    private const int MaxNames = 10;

    public event Action<RuleSet>? Changed
    {
        add => store.Changed += value;
        remove => store.Changed -= value;
    }

    public RuleSet Current => store.Current;

    public KeyOverrides Overrides => store.Overrides;

    public async ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        var current = store.Current;
        var before = current.Version;
        if ((expectedVersion ?? before) == before && rules.SequenceEqual(current.Rules) && await IsLatestAsync(before, cancellationToken).ConfigureAwait(false))
        {
            return current;
        }

        var set = await store.ReplaceAsync(rules, expectedVersion, note, Uninterrupted(cancellationToken)).ConfigureAwait(false);
        await trail.RecordAsync(note ?? EditNote.Program, AuditActions.EditRules, NamesOf(RuleDiff.Between(current.Rules, set.Rules)), null, Text(before), Text(set.Version)).ConfigureAwait(false);
        return set;
    }

    public async ValueTask<RuleSet> PurgeAsync(string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        var set = await store.PurgeAsync(ruleId, expectedVersion, note, Uninterrupted(cancellationToken)).ConfigureAwait(false);
        await trail.RecordAsync(note ?? EditNote.Program, AuditActions.Purge, ruleId, null, Text(set.Version - 1), Text(set.Version)).ConfigureAwait(false);
        return set;
    }

    public async ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default)
    {
        var before = await store.SetOverrideAsync(value, Uninterrupted(cancellationToken)).ConfigureAwait(false);
        var after = value.Over(before, trail.Now).ToString();
        var key = store.Current.ConcealPattern(value.Rule, value.Key);
        await trail.RecordAsync(value.Note, AuditActions.SetOverride, value.Rule, key, before?.ToString() ?? NoOverride, after)
            .ConfigureAwait(false);
        return before;
    }

    public async ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        var before = await store.RemoveOverrideAsync(rule, key, note, Uninterrupted(cancellationToken)).ConfigureAwait(false);
        if (before is not null)
        {
            var after = before.Beneath()?.ToString() ?? NoOverride;
            await trail.RecordAsync(note ?? EditNote.Program, AuditActions.RemoveOverride, rule, before.Key, before.ToString(), after)
                .ConfigureAwait(false);
        }

        return before;
    }

    /// <summary>Asks the history, because a silo may not have heard of the latest edit yet.</summary>
    private async ValueTask<bool> IsLatestAsync(long version, CancellationToken cancellationToken) =>
        history is null || (await history.ListAsync(null, 1, cancellationToken).ConfigureAwait(false) is [var latest] && latest.Number == version);

    /// <summary>An edit that has begun runs to its end. Otherwise it could take effect without a record.</summary>
    private static CancellationToken Uninterrupted(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return CancellationToken.None;
    }

    private static string? NamesOf(RuleDiff diff)
    {
        string[] ids = [.. diff.Changed.Select(rule => rule.Id), .. diff.Added.Concat(diff.Removed).Select(rule => rule.Id)];
        return ids.Length == 0 ? null : string.Join(", ", ids.Length <= MaxNames ? ids : ids.Take(MaxNames).Append($"{Text(ids.Length - MaxNames)} more"));
    }

    private static string Text(long version) => version.ToString(CultureInfo.InvariantCulture);
}
