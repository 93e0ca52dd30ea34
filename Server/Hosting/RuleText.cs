using System.Text.Json;
using System.Text.Json.Nodes;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Hosting;

/// <summary>Formats the parts of a rule for tables.</summary>
public static class RuleText
{
    private static readonly long LongTicks = TimeSpan.TicksPerDay;

    /// <summary>Returns the rule's id, with its mode if the rule is not enforced.</summary>
    public static string Name(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return rule.Mode switch
        {
            RuleMode.Enforce => rule.Percent == 100 ? rule.Id : $"{rule.Id} ({rule.Percent} %)",
            RuleMode.Shadow => $"{rule.Id} (shadow)",
            _ => $"{rule.Id} (off)",
        };
    }

    /// <summary>Returns the conditions of a rule, one on each line.</summary>
    public static IEnumerable<string> Match(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return rule.Match.Count == 0
            ? [rule.OnlyByName ? "only by name" : "everything"]
            : rule.Match.Select(condition => condition.ToString());
    }

    /// <summary>Returns the attributes whose values select the bucket.</summary>
    public static string Key(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return rule.Key.Count == 0 ? "(one bucket)" : string.Join(", ", rule.Key);
    }

    /// <summary>Returns the algorithm and its numbers, one on each line.</summary>
    public static string[] Limit(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        var limit = RuleFields.ToJson(rule)["limit"]!.AsObject();
        return rule.Plans is { } plans
            ? [$"by {plans.By}", .. limit.Skip(1).Select(plan => $"{plan.Key}: {string.Join(", ", Limit(plan.Value!.AsObject()))}")]
            : [.. Limit(limit)];
    }

    private static IEnumerable<string> Limit(JsonObject limit) =>
        ((string[])[limit["algorithm"]!.GetValue<string>(), Numbers(limit)]).Where(text => text.Length > 0);

    /// <summary>Returns a table with a row for each rule, in aligned columns.</summary>
    public static IEnumerable<string> Table(IReadOnlyList<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        string[][] rows = [.. rules.Select(rule => (string[])[Name(rule), string.Join("; ", Match(rule)), Key(rule), string.Join(": ", Limit(rule))])];
        var widths = Enumerable.Range(0, 3).Select(column => rows.Max(row => (int?)row[column].Length) ?? 0).ToArray();
        return rows.Select(row => $"  {row[0].PadRight(widths[0])}  {row[1].PadRight(widths[1])}  {row[2].PadRight(widths[2])}  {row[3]}");
    }

    /// <summary>
    /// Warns about buckets that take a day or more to fill, because a restart makes them full again; null if no rule has such buckets.
    /// </summary>
    public static string? ForgottenAtRestart(RuleSet rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        var slow = rules.Rules.Select(rule => (rule.Id, rule.Mode, RefillTicks: rule.AllLimits.Max(limit => limit.RefillTicks)))
            .Where(rule => rule.Mode != RuleMode.Off && rule.RefillTicks >= LongTicks)
            .Select(rule => $"{rule.Id} ({(rule.RefillTicks == Ticks.Never ? "balances are lost" : Durations.Format(rule.RefillTicks))})").ToList();
        return slow.Count == 0
            ? null
            : $"Warning: buckets are kept in memory, so a restart makes those of these rules full again: {string.Join(", ", slow)}. With --data, a server keeps them.";
    }

    private static string Numbers(JsonObject limit) => string.Join(
        ", ",
        limit.Where(field => !string.Equals(field.Key, "algorithm", StringComparison.Ordinal)).Select(field =>
            field.Value is JsonArray several
                ? string.Join(" and ", several.Select(item => Numbers(item!.AsObject())))
                : $"{field.Key} {Text(field.Value!)}"));

    private static string Text(JsonNode value) => value.GetValueKind() switch
    {
        JsonValueKind.Number when value.AsValue().TryGetValue<long>(out var number) => Sizes.FormatPermits(number),
        JsonValueKind.String when Rate.TryParse(value.GetValue<string>(), out var rate, out _) => rate.ToText(),
        _ => value.ToString(),
    };
}
