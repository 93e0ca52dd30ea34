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
    /// <param name="one">The answer to a request for one permit, for this rule alone.</param>
    /// <param name="holders">Who uses the bucket.</param>
    /// <param name="balance">The prepaid balance, if there is one.</param>
    /// <param name="presumption">The use that is only presumed, if there is any.</param>
    /// <param name="now">The current instant in ticks.</param>
    public static string Of(
        Rule rule, RuleDecision bucket, Decision one, Holders holders, long? balance, Presumption? presumption, long now)
    {
        if (one.Rules is not [var answer])
        {
            return "The rule is off, so it refuses nothing.";
        }

        var sentences = new List<string> { AnswerOf(answer, bucket.Limiter) };
        if (presumption is not null && answer.Rule.Limit.HasBuckets)
        {
            sentences.Add($"{presumption}");
        }

        if (balance < 0)
        {
            sentences.Add(Text($"The key has a debt of {-balance}."));
        }

        if (answer.Rule.Override is { } own)
        {
            sentences.Add($"The limit comes from the override for '{own.Key}'{(own.Until is { } until ? $", which ends at {until.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC" : "")}.");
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
            sentences.Add(Text($"The next lease ends in {Shorten(Math.Max(0, first.EndsAt - now))} unless it is renewed."));
        }

        return string.Join(' ', sentences);
    }

    /// <summary>Returns the sentences to append while the store of a persisted rule fails; none without a fault.</summary>
    public static string OfStore(Rule rule, string? fault) => fault is null
        ? ""
        : $" But the grant cannot be stored now, so the rule's on-error {(rule.OnError == OnError.Allow ? "allows" : "refuses")} it. {fault}";

    private static string AnswerOf(in RuleDecision one, in LimiterDecision bucket) => one switch
    {
        { Error: { } error } => $"The bucket could not be asked ({error}), so the rule's on-error {(one.IsAllowed ? "allows" : "refuses")} requests.",
        { Rule.Limit: BlockSpec block } => $"The key is blocked{(block.Reason is null ? "" : $": {block.Reason}")}.",
        { Rule.Limit: UnlimitedSpec } => "The key has no limit.",
        { IsAllowed: true } => Text($"A request for one permit would be allowed: {bucket.Remaining} of {bucket.Limit} are left."),
        { Limiter.NeverFits: true } => Text($"A request for one permit would be refused: {bucket.Remaining} of {bucket.Limit} are left, and none comes back by itself."),
        _ => Text($"A request for one permit would be refused: {bucket.Remaining} of {bucket.Limit} are left. The next one is free in {Shorten(one.Limiter.RetryAfterTicks)}."),
    };

    /// <summary>Writes a duration in a unit of which there are about ten or more, rounded up.</summary>
    private static string Shorten(long ticks)
    {
        ReadOnlySpan<long> units = [TimeSpan.TicksPerHour, TimeSpan.TicksPerMinute, TimeSpan.TicksPerSecond, TimeSpan.TicksPerMillisecond];
        var place = 0;
        while (place < units.Length - 1 && ticks <= 10 * units[place])
        {
            place++;
        }

        var unit = units[place];
        return ticks > Ticks.Never - unit ? Durations.Format(ticks) : Durations.Format((ticks + unit - 1) / unit * unit);
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
