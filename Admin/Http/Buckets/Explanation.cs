using System.Globalization;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary>Tells in words what a rule answers to a key, and why.</summary>
internal static class Explanation
{
    /// <summary>Returns one or more sentences.</summary>
    /// <param name="rule">The rule as it is written.</param>
    /// <param name="bucket">The state of the bucket.</param>
    /// <param name="one">The answer to a request for one permit, for this rule and those into which it overflows.</param>
    /// <param name="holders">Who uses the bucket.</param>
    /// <param name="standing">The balance, the pause and the presumed use; null if the bucket could not be asked.</param>
    /// <param name="plan">The plan of the request; null if none matters.</param>
    /// <param name="now">The current instant in ticks.</param>
    public static string Of(
        Rule rule, RuleDecision bucket, Decision one, Holders holders, Standing? standing, AssumedPlan? plan, long now)
    {
        if (one.Rules.Count == 0)
        {
            return "The rule is off, so it refuses nothing.";
        }

        var answer = one.Rules.First(each => each.Rule.Id == rule.Id);
        var sentences = AnswerUnder(plan, answer, VerdictOf(one, answer, bucket.Limiter), standing?.PausedUntil ?? 0);
        if (Presumption.Of(standing, now) is { } presumption && answer.Rule.Limit.HasBuckets)
        {
            sentences.Add($"{presumption}");
        }

        if (standing?.Balance < 0)
        {
            sentences.Add(Text($"The key has a debt of {-standing.Balance}."));
        }

        if (answer.Rule.Override is { } own)
        {
            sentences.Add(OfOverride(own));
        }

        if (rule.Mode == RuleMode.Shadow && !answer.IsAllowed)
        {
            sentences.Add("The rule is a shadow rule: it only counts, and the request passes.");
        }

        if (holders.Waiting > 0)
        {
            sentences.Add(Text($"{holders.Waiting} {(holders.Waiting == 1 ? "caller waits" : "callers wait")} for this bucket."));
        }

        if (holders.Leases is [var first, ..])
        {
            sentences.Add(Text($"The next lease ends in {Durations.Shorten(Math.Max(0, first.EndsAt - now))} unless it is renewed."));
        }

        return string.Join(' ', sentences);
    }

    /// <summary>Returns the sentences to append while the store of a persisted rule fails; none without a fault.</summary>
    public static string OfStore(Rule rule, string? fault) => fault is null
        ? ""
        : $" But the grant cannot be stored now, so the rule's on-error {VerbOf(rule.OnError)} it. {fault}";

    private static string VerbOf(OnError onError) => onError switch
    {
        OnError.Allow => "allows",
        OnError.Deny => "refuses",
        _ => "has the server count",
    };

    /// <summary>Returns the sentence to append if the key has an override that its rule cannot follow; otherwise nothing.</summary>
    public static string OfRestingOverride(Rule rule, KeyOverride? own) =>
        own?.ObstacleIn(rule) is { } obstacle ? $" The key's override ({own with { Then = [] }}) does not apply: {obstacle}." : "";

    private static List<string> AnswerUnder(AssumedPlan? plan, in RuleDecision one, string verdict, long pausedUntil)
    {
        List<string> sentences = plan is null ? [] : [plan.Introduction];
        if (pausedUntil > 0 && one.Rule.Limit.HasBuckets)
        {
            sentences.Add(Text($"The key is paused until {Ticks.ToInstant(pausedUntil).UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC."));
        }

        sentences.Add(verdict);
        if (one.IsAllowed && plan?.Refusing is [_, ..] refusing)
        {
            sentences.Add($"A request that names the plan '{string.Join("' or '", refusing)}' would be refused.");
        }

        return sentences;
    }

    private static string OfOverride(KeyOverride own)
    {
        var end = own.Until is { } until ? Text($", which ends at {until.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC") : "";
        var then = own.Beneath() is { } next ? $", then {next}" : "";
        return $"The limit comes from the override for '{own.Key}'{end}{then}.";
    }

    private static string VerdictOf(Decision one, RuleDecision answer, in LimiterDecision bucket)
    {
        if (answer.PaidBy is not { } id)
        {
            var overflows = one.Rules.Where(each => each.Rule.Id != answer.Rule.Id).Select(OfOverflow);
            return string.Join(' ', overflows.Prepend(AnswerOf(answer, bucket)));
        }

        // The payer answers as if it had paid already.
        var payer = one.Rules.First(each => each.Rule.Id == id);
        var hasLevel = payer.Error is null && payer.Rule.Limit.HasBuckets;
        var level = hasLevel ? Text($": it has {payer.Limiter.Remaining + payer.Limiter.Grant.Permits} left") : "";
        return $"A request for one permit would be allowed, and rule '{id}' would pay{level}. "
            + Text($"This rule has {bucket.Remaining} of {bucket.Limit} left.");
    }

    private static string OfOverflow(RuleDecision target)
    {
        var verdict = $"The request overflows into rule '{target.Rule.Id}', which would {(target.IsAllowed ? "allow" : "refuse")} it";
        var ticks = target.Limiter.RetryAfterTicks;
        var wait = ticks > 0 ? $" for {Durations.Shorten(ticks)}" : "";
        var cause = target.Limiter.IsPaused ? ", because the key is paused there" : "";
        return $"{verdict}{wait}{cause}.";
    }

    private static string AnswerOf(in RuleDecision one, in LimiterDecision bucket) => one switch
    {
        { Error: { } error } => $"The bucket could not be asked ({error}), so the rule's on-error {(one.IsAllowed ? "allows" : "refuses")} requests.",
        { Rule.Limit: BlockSpec block } => $"The key is blocked{(block.Reason is null ? "" : $": {block.Reason.TrimEnd('.')}")}.",
        { Rule.Limit: UnlimitedSpec } => "The key has no limit.",
        { IsAllowed: true } => Text($"A request for one permit would be allowed: {bucket.Remaining} of {bucket.Limit} are left."),
        { Limiter.NeverFits: true } => Text($"A request for one permit would be refused: {bucket.Remaining} of {bucket.Limit} are left, and none comes back by itself."),
        _ => Text($"A request for one permit would be refused: {bucket.Remaining} of {bucket.Limit} are left. ")
            + Text($"The next one is free in {Durations.Shorten(one.Limiter.RetryAfterTicks)}."),
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
