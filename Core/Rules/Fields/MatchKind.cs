using System.Text.Json.Nodes;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Fields;

/// <summary>
/// The conditions of a rule: a mapping of attributes to patterns. Instead of patterns, there may be a mapping with <c>not</c>, <c>present</c>
/// or <c>absent</c>.
/// </summary>
internal sealed class MatchKind : FieldKind<ValueList<Condition>>
{
    private const string Not = "not";
    private const string Present = "present";
    private const string Absent = "absent";
    private const long KindFactor = 1 << 16;
    private static readonly string[] Tests = [Not, Present, Absent];

    public override string Type => "mapping";

    public override string Range => $"0 to {RuleLimits.MaxConditions} attributes, each with 1 to {RuleLimits.MaxPatterns} patterns, "
        + $"or up to {RuleLimits.MaxNetworks} addresses and networks";

    public override string Advice => "use a mapping of attributes to patterns";

    public override ValueList<Condition> Read(MapReader from, string name, FieldNode node, ValueList<Condition> standIn) =>
        from.Map(name, node, "of attributes to patterns") is { } attributes
            ? [.. attributes.Names.Select(attribute => Read(attributes, attribute))]
            : standIn;

    public override JsonNode Write(ValueList<Condition> value)
    {
        var json = new JsonObject();
        foreach (var condition in value)
        {
            json[condition.Attribute] = condition.Kind switch
            {
                ConditionKind.Matches => TextList.Write(condition.Patterns),
                ConditionKind.Not => new JsonObject { [Not] = TextList.Write(condition.Patterns) },
                _ => new JsonObject { [condition.Kind == ConditionKind.Present ? Present : Absent] = true },
            };
        }

        return json;
    }

    public override string Show(ValueList<Condition> value) => value.Count == 0 ? "every request" : Write(value).ToJsonString();

    public override void AddTexts(string path, ValueList<Condition> value, List<(string Name, string Text)> to)
    {
        foreach (var condition in value)
        {
            var patterns = TextList.Show(condition.Patterns);
            to.Add(($"{path}.{condition.Attribute}", condition.Kind switch
            {
                ConditionKind.Matches => patterns,
                ConditionKind.Not => $"{Not} {patterns}",
                _ => condition.Kind == ConditionKind.Present ? Present : Absent,
            }));
        }

        // All conditions must hold, so their order does not matter. But it appears in the file, and equality compares it.
        if (value.Count > 1)
        {
            to.Add(($"{path} (order)", string.Join(", ", value.Select(condition => condition.Attribute))));
        }
    }

    public override void Check(string path, string name, ValueList<Condition> value, Action<string, string> add)
    {
        if (value is null || value.Count > RuleLimits.MaxConditions)
        {
            add(path, $"there are {value?.Count ?? 0} conditions; use 0 to {RuleLimits.MaxConditions}");
            return;
        }

        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var condition in value)
        {
            var at = $"{path}.{ShownText.Of(condition?.Attribute)}";
            if (AttributeName.FaultOf(condition?.Attribute) is { } fault)
            {
                add(at, $"the attribute name '{ShownText.Of(condition?.Attribute)}' {fault}");
            }
            else if (!names.Add(condition!.Attribute))
            {
                add(at, $"the attribute '{condition.Attribute}' has two conditions; give it one");
            }

            if (condition is null or { Kind: ConditionKind.Matches or ConditionKind.Not })
            {
                var isNot = condition?.Kind == ConditionKind.Not;
                CheckPatterns(isNot ? $"{at}.{Not}" : at, condition?.Patterns, condition?.Attribute is { } attribute && AddressText.IsAddressAttribute(attribute), add);
            }
        }
    }

    public override void Pack(ValueList<Condition> value, PackWriter to)
    {
        to.Add(value.Count);
        foreach (var condition in value)
        {
            // One number for both, so that conditions of the first kind are packed as they were before there were others.
            to.Add(((long)condition.Kind * KindFactor) + condition.Patterns.Count);
            to.Add(condition.Attribute);
            foreach (var pattern in condition.Patterns)
            {
                to.Add(pattern);
            }
        }
    }

    public override ValueList<Condition> Unpack(PackReader from, ValueList<Condition> standIn) =>
        [.. Enumerable.Range(0, from.Count()).Select(_ => Unpack(from))];

    public override JsonObject Schema()
    {
        var patterns = TextList.Schema();
        foreach (var (name, value) in new[] { (Not, TextList.Schema()), (Present, Kinds.Flag.Schema()), (Absent, Kinds.Flag.Schema()) })
        {
            patterns["oneOf"]!.AsArray().Add((JsonNode)new JsonObject
            {
                ["type"] = "object",
                ["properties"] = new JsonObject { [name] = value },
                ["required"] = new JsonArray(name),
                ["additionalProperties"] = false,
            });
        }

        return new() { ["type"] = "object", ["additionalProperties"] = patterns };
    }

    private static Condition Read(MapReader attributes, string attribute)
    {
        var node = attributes.Find(attribute);
        if (node is not FieldMap)
        {
            return new(attribute, attributes.Texts(attribute, node));
        }

        var test = attributes.Map(attribute, node, "")!;
        var given = Tests.Where(name => test.Find(name) is not null || test.Has(name)).ToList();
        test.RefuseOthers();
        if (given.Count > 1 || !test.Names.Any())
        {
            attributes.Fault(attribute, $"'{ShownText.Of(attribute)}' has {(given.Count == 0 ? "no condition" : string.Join(" and ", given))}; use one of {string.Join(", ", Tests)}.", node.Line);
        }

        return given is not [var only] ? Condition.Present(attribute)
            : only is Not ? Condition.Not(attribute, test.Texts(Not, test.Find(Not)))
            : ReadPresence(test, attribute, only);
    }

    /// <summary>Reads <c>present</c> or <c>absent</c>. If it is false, the opposite is meant.</summary>
    private static Condition ReadPresence(MapReader test, string attribute, string name)
    {
        var isTrue = test.Find(name) is not { } node || Kinds.Flag.Read(test, name, node, standIn: true);
        return isTrue == (name is Present) ? Condition.Present(attribute) : Condition.Absent(attribute);
    }

    private static Condition Unpack(PackReader from)
    {
        var (kind, count) = Math.DivRem(from.Number(), KindFactor);
        return kind is >= 0 and <= (long)ConditionKind.Absent && count >= 0
            ? new(from.Text(), [.. Enumerable.Range(0, (int)count).Select(_ => from.Text())]) { Kind = (ConditionKind)kind }
            : throw new FormatException($"{kind} is not a kind of condition that this version of Throttle knows.");
    }

    private static void CheckPatterns(string path, ValueList<string>? patterns, bool isAddress, Action<string, string> add)
    {
        var count = patterns?.Count ?? 0;
        var others = count > RuleLimits.MaxPatterns ? patterns!.Count(pattern => !IsNetwork(pattern)) : count;
        if (count is 0 or > RuleLimits.MaxNetworks || others > RuleLimits.MaxPatterns)
        {
            var most = count > 0 && others == 0 ? RuleLimits.MaxNetworks : RuleLimits.MaxPatterns;
            add(path, $"there are {count} patterns; use 1 to {most}");
            return;
        }

        for (var i = 0; i < count; i++)
        {
            if (FaultOf(patterns![i], isAddress) is { } fault)
            {
                add(count == 1 ? path : $"{path}[{i}]", $"the pattern {fault}");
            }
        }
    }

    private static bool IsNetwork(string? pattern) => AddressBlock.LooksLikeBlock(pattern) || AddressBlock.TryParseAddress(pattern, out _);

    private static string? FaultOf(string pattern, bool isAddress) =>
        string.IsNullOrEmpty(pattern) ? $"is empty; use 1 to {RuleLimits.MaxPatternLength} characters"
        : pattern.Length > RuleLimits.MaxPatternLength ? $"has {pattern.Length} characters; use 1 to {RuleLimits.MaxPatternLength}"
        : PatternText.HasHalfCharacter(pattern) ? $"'{ShownText.Of(pattern)}' holds half a character"
        : Pattern.Check(pattern, isAddress) is { } fault ? $"is '{ShownText.Of(pattern)}': {fault}"
        : null;
}
