using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <summary><c>GET /v1/explain</c>: tells why a key is refused or allowed.</summary>
internal sealed class ExplainEndpoint(
    IThrottle throttle, IRules rules, ThrottleApiOptions options, IRecentDecisions? recent = null, IStoreState? store = null)
{
    /// <summary>Explains why a key is refused or allowed</summary>
    /// <remarks>
    /// Each call also watches the key for 10 minutes, so that later calls show its decisions. It takes no permits. A server watches up to 100
    /// keys.
    /// </remarks>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key, as in /v1/buckets; empty by default, for a rule without key attributes.</param>
    /// <param name="plan">The plan to assume; by default that of the key's last request. An override comes first.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.Explained>> ShowAsync(string? rule, string? key, string? plan, CancellationToken cancellationToken)
    {
        var id = rule ?? throw new ApiProblemException(ApiProblem.InvalidField("rule", "missing", "the id of a rule"));
        KeyLength.Check(key ?? "", "The key");
        var set = rules.Current;
        var found = set.IndexOf(id) is >= 0 and var index ? set.Rules[index] : throw BucketPath.NoSuchRule(id);
        CheckPlan(found, plan);
        var name = found.NormalizeKey(key ?? "");
        var seen = recent is null ? null : await recent.WatchAsync(id, name, cancellationToken).ConfigureAwait(false);
        var now = options.Clock.GetUtcNow().UtcTicks;
        var view = await ViewAsync(found, name, plan, cancellationToken).ConfigureAwait(false);
        var holders = await FindHoldersAsync(id, name, Presumption.Of(view.Standing, now), cancellationToken).ConfigureAwait(false);
        var body = BodyOf(found, name, view, holders, seen, now);
        var hint = await PathGuids.FindWarningAsync(throttle, set, index, name, cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(hint is null ? body : body with { Explanation = $"{body.Explanation} {hint}" });
    }

    private Bodies.Explained BodyOf(
        Rule found, string name, KeyView view, Holders holders, NodeReports<IReadOnlyList<SeenDecision>>? seen, long now)
    {
        var (bucket, one, standing, assumed) = view;
        var presumption = Presumption.Of(standing, now);
        var hasBucket = bucket.Error is null && bucket.Rule.Limit.HasBuckets;

        // A look needs no write, unlike the request that it stands for.
        var storeFault = hasBucket && bucket.Rule.IsPersisted() && one.Rules is [{ IsAllowed: true }, ..] ? store?.Warning : null;
        return new(
            new(found),
            name,
            Explanation.Of(found, bucket, one, holders, standing, assumed, now)
                + Explanation.OfStore(bucket.Rule, storeFault)
                + Explanation.OfRestingOverride(found, rules.Overrides.Get(found.BucketsId, KeyPattern.Write(name), now)),
            one.Rules.All(answer => answer.IsAllowed) && (storeFault is null || found.OnError != OnError.Deny),
            hasBucket ? bucket.Limiter.Remaining : null,
            hasBucket ? bucket.Limiter.Limit : null,
            RetryAfterOf(one),
            hasBucket && bucket.Limiter.ResetAfterTicks < Ticks.Never ? Ticks.ToUnixSeconds(Ticks.Add(now, bucket.Limiter.ResetAfterTicks)) : null,
            holders.Waiting,
            holders.Leases.Select(Bodies.LeaseHeld.Of),
            rules.Overrides.Find(found, name, now)?.Override is { } own ? new(own) : null,
            LastOf(seen).Select(Bodies.PastDecision.Of),
            seen is null ? null : Ticks.ToUnixSeconds(Ticks.Add(now, DecisionMonitor.WatchTime.Ticks)),
            seen is null ? null : Bodies.AskedNodes.Of(seen))
        {
            Used = standing?.IsUsed,
            LostAt = presumption is null ? null : Ticks.ToUnixSeconds(presumption.LostAt),
            PresumedUntil = presumption is null or { Until: Ticks.Never } ? null : Ticks.ToUnixSeconds(presumption.Until),
            Balance = standing?.Balance,
            Plans = bucket.Rule.Override is { Limit.HasBuckets: true } ? null : standing?.PlansIn(found),
            Plan = assumed?.Name,
            PlanSource = assumed?.Source,
            RefusingPlans = assumed?.Refusing,
            PausedUntil = standing is { PausedUntil: > 0 } ? Ticks.ToUnixSeconds(standing.PausedUntil) : null,
        };
    }

    /// <summary>A single answer counts even if it is that of a shadow rule, which the decision ignores.</summary>
    private static decimal? RetryAfterOf(Decision one) => one.Rules switch
    {
        [] => 0,
        [var only] => only.Limiter.NeverFits ? null : Ticks.ToSeconds(only.RetryAfter.Ticks),
        _ => one.NeverFits ? null : Ticks.ToSeconds(one.RetryAfter.Ticks),
    };

    private static void CheckPlan(Rule rule, string? plan)
    {
        if (plan is not null && rule.Plans is not null && PlanNames.ObstacleIn(rule, plan) is not null)
        {
            var plans = string.Join(", ", PlanNames.Of(rule));
            throw new ApiProblemException(ApiProblem.InvalidField("plan", $"'{ApiProblem.Shorten(plan)}'", plans));
        }
    }

    /// <summary>A rule whose cost comes from attributes cannot be asked without them.</summary>
    private static Attributes SmallestCostOf(Rule rule) =>
        [.. (rule.Cost.Terms ?? []).OrderBy(term => term.Factor).DistinctBy(term => term.Attribute, StringComparer.Ordinal).Select((term, i) => (term.Attribute, i == 0 ? "1" : "0"))];

    private static IEnumerable<SeenDecision> LastOf(NodeReports<IReadOnlyList<SeenDecision>>? seen) =>
        (seen?.Reports ?? []).SelectMany(decisions => decisions).OrderByDescending(decision => decision.At).Take(DecisionMonitor.WatchedDecisions);

    private async Task<KeyView> ViewAsync(Rule rule, string key, string? plan, CancellationToken cancellationToken)
    {
        var bucket = await throttle.InspectAsync(rule.Id, key, cancellationToken).ConfigureAwait(false)
            ?? throw BucketPath.NoSuchRule(rule.Id);
        var standing = await throttle.StandingOfAsync(bucket, cancellationToken).ConfigureAwait(false);
        var assumed = AssumedPlan.Of(rule, bucket.Rule.Override, plan, standing);
        var one = await PeekAsync(rule, key, assumed?.Name, cost: 1, cancellationToken).ConfigureAwait(false);
        if (assumed is not null && bucket.Error is null)
        {
            var level = await PeekAsync(rule, key, assumed.Name, cost: 0, cancellationToken).ConfigureAwait(false);
            bucket = level.Rules.FirstOrDefault(answer => answer.Rule.Id == rule.Id, bucket);
            assumed = await WithRefusingPlansAsync(assumed, rule, key, cancellationToken).ConfigureAwait(false);
        }

        return new(bucket, one, standing, assumed);
    }

    private Task<Decision> PeekAsync(Rule rule, string key, string? plan, long cost, CancellationToken cancellationToken)
    {
        var attributes = plan is null ? SmallestCostOf(rule) : [.. SmallestCostOf(rule), (rule.Plans!.By, plan)];
        return throttle.PeekAsync(new(attributes, cost) { Rule = rule.Id, Key = key }, cancellationToken).AsTask();
    }

    private async Task<AssumedPlan> WithRefusingPlansAsync(AssumedPlan assumed, Rule rule, string key, CancellationToken cancellationToken)
    {
        if (!assumed.IsUncertain)
        {
            return assumed;
        }

        var others = Array.FindAll(PlanNames.Of(rule), plan => plan != assumed.Name);
        var answers = await Task.WhenAll(others.Select(plan => PeekAsync(rule, key, plan, 1, cancellationToken))).ConfigureAwait(false);
        return assumed with { Refusing = [.. others.Where((_, place) => !answers[place].IsAllowed)] };
    }

    private async Task<Holders> FindHoldersAsync(string rule, string key, Presumption? presumption, CancellationToken cancellationToken)
    {
        var answered = await throttle.RunAsync(rule, key, new HoldersOp(), cancellationToken).ConfigureAwait(false);
        var holders = answered is { Error: null, Value: { } held } ? held : new Holders(0, []);
        return presumption?.Filter(holders) ?? holders;
    }
}
