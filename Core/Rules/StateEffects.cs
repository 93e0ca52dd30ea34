using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>Tells what changes do to balances, quotas and queued work. It does not look at any bucket.</summary>
internal static class StateEffects
{
    /// <summary>The code of the effects of <see cref="OnOverrides"/>.</summary>
    public const string OverridesRest = "overrides-rest";

    /// <summary>Returns the effects of an edit or a rollback. Buckets that refill within a minute and are not stored are left out.</summary>
    public static List<StateEffect> Between(IReadOnlyList<Rule> oldRules, IReadOnlyList<Rule> newRules)
    {
        var before = oldRules.Select(rule => rule.BucketsId).ToHashSet(StringComparer.Ordinal);
        var after = newRules.ToDictionary(rule => rule.BucketsId, StringComparer.Ordinal);
        return
        [
            .. oldRules.SelectMany(old => after.TryGetValue(old.BucketsId, out var rule) ? OfChange(old, rule) : OfRemoval(old)),
            .. newRules.Where(rule => !before.Contains(rule.BucketsId) && rule.IsPersisted()).Select(rule => new StateEffect(
                rule.Id, "resumes", false, $"Keys continue with the state that is still kept under '{rule.BucketsId}', if any. All other keys start anew.")),
            .. from rule in newRules.Except(oldRules)
               let lockout = RuleWarnings.LockoutAfterCrash(rule)
               where lockout is not null
               select new StateEffect(rule.Id, "crash-refuses", true, $"The rule fails closed: {lockout}"),
            .. from rule in newRules.Except(oldRules)
               from mistake in RuleWarnings.MistakesOf(rule)
               select new StateEffect(rule.Id, "likely-mistake", true, mistake),
        ];
    }

    /// <summary>Returns a warning for each changed rule that can no longer follow some of its overrides.</summary>
    public static IEnumerable<StateEffect> OnOverrides(RuleSet current, IReadOnlyList<Rule> newRules, KeyOverrides overrides, long now)
    {
        foreach (var rule in newRules)
        {
            var index = current.IndexOfBuckets(rule.BucketsId);
            if (index < 0 || current.Rules[index] == rule)
            {
                continue;
            }

            var old = current.Rules[index];
            bool BeginsToRest(KeyOverride one) => one.IsInForce(now) && one.ObstacleIn(old) is null && one.ObstacleIn(rule) is not null;
            var count = overrides.Of(rule.BucketsId).Count(value => value.Layers().Any(BeginsToRest));
            if (count > 0)
            {
                var subject = count == 1 ? "The override of 1 key or pattern rests" : $"The overrides of {count} keys or patterns rest";
                var message = $"{subject} until the plan or the limit fits the rule again. Such keys fall back to their next limit.";
                yield return new(rule.Id, OverridesRest, true, message);
            }
        }
    }

    /// <summary>Returns the effects of removing a rule.</summary>
    public static IEnumerable<StateEffect> OfRemoval(Rule rule)
    {
        var until = $"until a rule has the id '{rule.BucketsId}' or says 'buckets: {rule.BucketsId}'";
        if (HasBalances(rule))
        {
            yield return new(rule.Id, "balances-rest", true, $"Balances are kept, but cannot be used {until}.");
        }

        if (HasQuotas(rule))
        {
            yield return QuotasRest(rule, rule.Id, until);
        }

        if (rule.Limit is QueueSpec)
        {
            yield return new(rule.Id, "work-rests", true, $"Queued work is kept, but is not delivered {until}.");
        }
    }

    /// <summary>Returns the effect of resetting one key.</summary>
    public static StateEffect OfReset(Rule rule) => HasBalances(rule)
        ? new(rule.Id, "balance-ends", true, "The key loses its balance, with all that it has bought, and starts with the initial permits. Its holds and purchase ids are forgotten.")
        : new(rule.Id, "use-ends", false, "The key gets all its permits at once. If it still has a balance from an earlier credits limit, it can lose that balance.");

    /// <summary>Returns the effect of a purge.</summary>
    public static StateEffect OfPurge(string ruleId) => new(
        ruleId, "buckets-end", true, "Every key loses its balance, its counted use, its holds, leases and remembered ids. No rollback brings them back. Overrides and queued work are kept.");

    private static IEnumerable<StateEffect> OfChange(Rule old, Rule rule)
    {
        if (old.Id != rule.Id)
        {
            yield return new(rule.Id, "renamed", false, $"The rule keeps the buckets, overrides, holds and leases of '{old.Id}'. Callers and tokens that name the rule need the new id.");
        }

        if (old.Key != rule.Key && (old.IsPersisted() || HasQuotas(old)))
        {
            yield return new(rule.Id, "keys-change", true, "Stored state stays under the old keys. A request that now forms another key does not reach it.");
        }

        if (old.Limit is QueueSpec && rule.Limit is not QueueSpec)
        {
            yield return new(rule.Id, "work-rests", true, "Queued work is kept, but is not delivered until the rule is a queue again.");
        }

        if (old.IsPersisted() && rule.Durability == Durability.Memory)
        {
            yield return new(rule.Id, "not-stored", true, "With durability memory, a cluster stops storing use and queued work, so a crash loses them. Balances that are stored already stay.");
        }

        if (old.Limit != rule.Limit || old.Plans != rule.Plans)
        {
            foreach (var effect in new[] { OnBalances(old, rule), OnQuotas(old, rule) }.OfType<StateEffect>())
            {
                yield return effect;
            }
        }
    }

    private static StateEffect? OnBalances(Rule old, Rule rule)
    {
        if (!HasBalances(old))
        {
            return HasBalances(rule) ? new(rule.Id, "resumes", false, "Keys that had a balance under this rule have it again. All other keys get the initial permits.") : null;
        }

        var plans = (old.Plans?.All ?? []).Concat(rule.Plans?.All ?? []).Select(plan => plan.Value).Append("");
        return plans.Any(plan => old.LimitFor(plan) is CreditsSpec && rule.LimitFor(plan) is not CreditsSpec)
            ? new(rule.Id, "balances-rest", true, "Balances are kept, but a key cannot use its balance until its limit is credits again.")
            : new(rule.Id, "balances-kept", false, "Balances stay as they are, even above max. The initial permits apply only to unused keys.");
    }

    private static StateEffect? OnQuotas(Rule old, Rule rule) =>
        !HasQuotas(old) ? null
        : rule.AllLimits.All(limit => limit is QueueSpec or { HasBuckets: false }) ? QuotasRest(old, rule.Id, "until the rule has a quota again")
        : rule.OnChange == OnChange.Reset ? new(rule.Id, "quotas-end", true, "With on-change reset, every key gets a whole new quota. No rollback brings the counted use back.")
        : !HasQuotas(rule) ? new(rule.Id, "quotas-rest", false, "The use of quotas is kept while their period runs, and applies again if the quota returns.")
        : new(rule.Id, "quotas-kept", false, "Quotas are carried over to the new limit, as on-change says.");

    private static StateEffect QuotasRest(Rule old, string ruleId, string until) => old.IsPersisted()
        ? new(ruleId, "quotas-rest", false, $"The use of quotas is kept while their period runs, but limits nobody {until}.")
        : new(ruleId, "quotas-end", true, "The use of quotas can be lost, because their durability is memory.");

    private static bool HasBalances(Rule rule) => rule.AllLimits.Any(limit => limit is CreditsSpec);

    private static bool HasQuotas(Rule rule) =>
        rule.AllLimits.Any(limit => limit is not (CreditsSpec or QueueSpec or ConcurrencySpec or SpacingSpec) and { HasBuckets: true, RefillTicks: > TimeSpan.TicksPerMinute });
}
