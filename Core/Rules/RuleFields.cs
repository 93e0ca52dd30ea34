using System.ComponentModel;
using System.Text.Json.Nodes;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;
using Throttle.Core.Rules.Fields;

namespace Throttle.Core.Rules;

/// <summary>
/// The fields of a rule. Reading and writing rule files and JSON, comparing, validating, the wire format, the schema and the reference are
/// all derived from one table.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RuleFields
{
    private static readonly Rule Usual = new() { Id = "", Limit = new GcraSpec(new Rate(1, TimeSpan.TicksPerSecond), 1) };

    private static readonly FieldTable<Rule> Table = new(
        Usual,
        new Field<Rule, ValueList<Condition>>("match", new MatchKind(), r => r.Match, (r, v) => r with { Match = v }, "Conditions that must all hold; without any, every request matches."),
        new Field<Rule, ValueList<KeyPart>>(
            "key",
            new KeyKind(),
            r => r.Key,
            (r, v) => r with { Key = v },
            "Attributes whose values make the bucket; without any, there is one bucket for all. "
            + "A name can end in the conversions |trim, |lower and |hash. Use |hash for a secret, such as an API key."),
        new Field<Rule, RuleLimit>("limit", new LimitKind(), r => new(r.Limit, r.Plans), (r, v) => r with { Limit = v.Limit, Plans = v.Plans }, "The algorithm and its numbers, or a limit for each plan.") { IsRequired = true },
        new Field<Rule, Delivery?>("deliver", Delivery.Kind, r => r.Deliver, (r, v) => r with { Deliver = v }, "How a queue delivers the work handed over to it."),
        new Field<Rule, Cost>("cost", new CostKind(), r => r.Cost, (r, v) => r with { Cost = v }, "The price of one unit of a request."),
        new Field<Rule, RuleMode>(
            "mode",
            new WordKind<RuleMode>(),
            r => r.Mode,
            (r, v) => r with { Mode = v },
            "Whether the rule refuses, only counts, or is off."),
        new Field<Rule, OnError>(
            "on-error",
            new WordKind<OnError>(),
            r => r.OnError,
            (r, v) => r with { OnError = v },
            "Whether the rule fails open, fails closed, or counts in each calling process."),
        new Field<Rule, OnChange>("on-change", new WordKind<OnChange>(), r => r.OnChange, (r, v) => r with { OnChange = v }, "How live buckets are carried over when the numbers change."),
        new Field<Rule, Durability>("durability", new WordKind<Durability>(), r => r.Durability, (r, v) => r with { Durability = v }, "Where a cluster keeps the buckets."),
        new Field<Rule, bool>("across-regions", Kinds.Flag, r => r.AcrossRegions, (r, v) => r with { AcrossRegions = v }, "Whether regions share the buckets; only for a token bucket with one bandwidth."),
        new Field<Rule, ValueList<string>>("instead-of", new RuleIdsKind(), r => r.InsteadOf, (r, v) => r with { InsteadOf = v }, "Rules that do not apply where this one matches."),
        new Field<Rule, Prefetch>(
            "prefetch",
            new PrefetchKind(),
            r => r.Prefetch,
            (r, v) => r with { Prefetch = v },
            "Whether clients take permits ahead for hot keys, and how many."),
        new Field<Rule, long>("percent", new NumberKind(0, 100), r => r.Percent, (r, v) => r with { Percent = (int)Math.Clamp(v, -1, 101) }, "The share of keys for which the rule refuses. For the others it only counts."),
        new Field<Rule, string?>("buckets", new TextKind("id", "old-name", IdFaultOf), r => r.Buckets, (r, v) => r with { Buckets = v }, "The id under which the buckets are kept: the first id of a renamed rule.") { IsExtension = true },
        new Field<Rule, bool>(
            "only-by-name", Kinds.Flag, r => r.OnlyByName, (r, v) => r with { OnlyByName = v }, "Whether the rule applies only where it is named.")
        {
            IsExtension = true,
        },
        new Field<Rule, string?>(
            OverflowRules.Field,
            new TextKind("id", "credits", IdFaultOf),
            r => r.Overflow,
            (r, v) => r with { Overflow = v },
            "The rule that pays a request for which this one lacks permits.")
        {
            IsExtension = true,
        })
    {
        ChecksTogether = CheckTogether,
    };

    /// <summary>Reads a rule. Faults are recorded, and faulty fields get valid substitutes.</summary>
    /// <param name="node">The rule.</param>
    /// <param name="path">Its path, such as <c>rules[0]</c>.</param>
    /// <param name="faults">Receives the faults.</param>
    /// <param name="id">The id that the rule must have, in which case it may omit its own; null to read its own.</param>
    public static Rule Read(FieldNode node, string path, FieldFaults faults, string? id = null)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(faults);
        if (node is not FieldMap map)
        {
            faults.Add(path, node.Line, $"A rule is a mapping, not {node.Kind}.");

            // Otherwise the validation would also report the substitute id.
            faults.Mute($"{path}.id");
            return Usual;
        }

        var fields = new MapReader(OldRuleNames.Translate(map), path, faults);
        var ownId = ReadId(fields, id);
        return Table.Read(fields) with { Id = ownId };
    }

    /// <summary>Reads a rule file: <c>version</c> and <c>rules</c>. Faults are recorded, and faulty fields get valid substitutes.</summary>
    /// <param name="node">The file.</param>
    /// <param name="faults">Receives the faults, including those of the whole set.</param>
    public static IReadOnlyList<Rule> ReadFile(FieldNode node, FieldFaults faults)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(faults);
        if (node is not FieldMap map)
        {
            faults.Add("", 1, "A rule file is a mapping with the fields version and rules.");
            return [];
        }

        var file = new MapReader(map, "", faults);
        var version = file.Text("version", file.Need("version", "write version: 1"));
        if (version is not null && !(WholeNumbers.TryParse(version, out var number) && number == 1))
        {
            file.Fault("version", $"'version' is '{ShownText.Of(version)}'; this build reads version 1.");
        }

        var list = file.Need("rules", "write a list, [] for no rules");
        var rules = list is null ? [] : ReadList(list, file);
        file.RefuseOthers();
        return rules;
    }

    /// <summary>Converts a rule to JSON, with the same names and texts as in YAML. Fields that equal their defaults are left out.</summary>
    public static JsonObject ToJson(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return Table.Write(rule, new() { ["id"] = rule.Id });
    }

    /// <summary>Converts a rule file to JSON: <c>version</c>, which is the version of the format, 1, and <c>rules</c>.</summary>
    public static JsonObject ToJson(IEnumerable<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        return new JsonObject { ["version"] = 1, ["rules"] = new JsonArray([.. rules.Select(ToJson)]) };
    }

    /// <summary>Packs a rule without its id into numbers and texts, for wires and storage.</summary>
    public static (long[] Numbers, string?[] Texts) Pack(Rule rule)
    {
        var to = new PackWriter();
        Table.Pack(rule, to);
        return (to.Numbers, to.Texts);
    }

    /// <summary>Reads the rule that <see cref="Pack(Rule)"/> wrote.</summary>
    /// <exception cref="FormatException">The rule uses something that this version does not know.</exception>
    public static Rule Unpack(string id, long[] numbers, string?[] texts)
    {
        var from = new PackReader(numbers, texts);
        var rule = Table.Unpack(from) with { Id = id };
        from.End();
        return rule;
    }

    /// <summary>Packs the numbers of a limit, for wires and storage. The name of its algorithm is stored next to them.</summary>
    public static (long[] Numbers, string?[] Texts) Pack(LimiterSpec limit)
    {
        ArgumentNullException.ThrowIfNull(limit);
        var to = new PackWriter();
        limit.Kind.Pack(limit, to);
        return (to.Numbers, to.Texts);
    }

    /// <summary>Reads the limit that <see cref="Pack(LimiterSpec)"/> wrote.</summary>
    /// <exception cref="FormatException">The limit uses something that this version does not know.</exception>
    public static LimiterSpec UnpackLimit(string algorithm, long[] numbers, string?[] texts)
    {
        var from = new PackReader(numbers, texts);
        var limit = Algorithms.Find(algorithm)?.Unpack(from)
            ?? throw new FormatException($"The algorithm '{algorithm}' is not known to this version of Throttle.");
        from.End();
        return limit;
    }

    /// <summary>Returns the JSON Schema of a rule.</summary>
    public static JsonObject Schema() => Table.Schema(new()
    {
        ["id"] = new JsonObject { ["type"] = "string", ["pattern"] = "^[a-z0-9-]+$", ["maxLength"] = RuleLimits.MaxIdLength, ["description"] = "The rule's name." },
    });

    /// <summary>Returns the JSON Schema (draft 2020-12) of a rule file.</summary>
    public static JsonObject FileSchema() => new()
    {
        ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
        ["title"] = "Throttle rule file",
        ["type"] = "object",
        ["properties"] = new JsonObject
        {
            ["version"] = new JsonObject { ["const"] = 1 },
            ["rules"] = new JsonObject { ["type"] = "array", ["maxItems"] = RuleLimits.MaxRules, ["items"] = Schema() },
        },
        ["required"] = new JsonArray("version", "rules"),
        ["additionalProperties"] = false,
    };

    /// <summary>Returns every field of a rule for the reference, without those of its limit.</summary>
    public static IEnumerable<FieldDescription> Describe() => Table.Describe().Prepend(
        new("id", "text", $"1 to {RuleLimits.MaxIdLength} of a-z, 0-9 and -", null, "The rule's name, unique among all rules."));

    /// <summary>Packs a rule as release 0.1.0 reads it. The result names the first field that had to be left out.</summary>
    internal static PackWriter PackWithoutExtensions(Rule rule)
    {
        var to = new PackWriter { OmitsExtensions = true };
        Table.Pack(rule, to);
        return to;
    }

    /// <summary>Returns the fault of a rule's id, as the second half of a sentence, or null.</summary>
    internal static string? IdFaultOf(string? id) =>
        string.IsNullOrEmpty(id) ? $"is empty; use 1 to {RuleLimits.MaxIdLength} of the characters a-z, 0-9 and -"
        : id.Length > RuleLimits.MaxIdLength ? $"has {id.Length} characters; use 1 to {RuleLimits.MaxIdLength}"
        : id.AsSpan().ContainsAnyExcept("abcdefghijklmnopqrstuvwxyz0123456789-") ? $"is '{ShownText.Of(id)}'; use only the characters a-z, 0-9 and -"
        : null;

    /// <summary>Returns the faults of a limit that does not belong to a rule, each as a sentence.</summary>
    /// <param name="limit">The algorithm and its numbers.</param>
    /// <param name="name">What the limit belongs to; the sentences start with it.</param>
    internal static List<string> FaultsOf(LimiterSpec limit, string name)
    {
        var faults = new List<string>();
        limit.Kind.Check("", limit, (_, message) => faults.Add($"{name}: {message}."));
        return faults;
    }

    /// <summary>Reports every fault of a rule as a path and a message without the final full stop.</summary>
    internal static void Check(Rule rule, Action<string, string> add)
    {
        if (IdFaultOf(rule.Id) is { } fault)
        {
            add("id", $"the id {fault}");
        }

        Table.Check("", "", rule, add);
    }

    /// <summary>Returns a rule as pairs of name and text, as written in a rule file and in the same order.</summary>
    internal static List<(string Name, string Text)> ToTexts(Rule rule)
    {
        var texts = new List<(string Name, string Text)>();
        Table.AddTexts("", rule, texts);
        return texts;
    }

    private static List<Rule> ReadList(FieldNode node, MapReader file)
    {
        var rules = new List<Rule>();
        if (node is not FieldList list)
        {
            file.Fault("rules", $"'rules' is {node.Kind}; use a list.", node.Line);
        }
        else if (list.Items.Count > RuleLimits.MaxRules)
        {
            file.Fault("rules", $"There are {list.Items.Count} rules; use at most {RuleLimits.MaxRules}.", list.Line);
        }
        else
        {
            for (var i = 0; i < list.Items.Count; i++)
            {
                file.Faults.Place($"rules[{i}]", list.Items[i].Line);
                rules.Add(Read(list.Items[i], $"rules[{i}]", file.Faults));
            }
        }

        return rules;
    }

    private static string ReadId(MapReader fields, string? id)
    {
        if (id is null)
        {
            return fields.Text("id", fields.Need("id", "give the rule a name of its own")) ?? "";
        }

        var own = fields.Text("id", fields.Find("id"));
        if (own is not null && !string.Equals(own, id, StringComparison.Ordinal))
        {
            fields.Fault("id", $"'id' is '{ShownText.Of(own)}', but the rule is to be '{ShownText.Of(id)}'; leave it out or make them the same.");
        }

        return id;
    }

    private static void CheckTogether(Rule rule, Action<string, string> add)
    {
        CheckAbsent(rule, add);
        CheckNamed(rule, add);
        CheckCallers(rule, add);
        Billing.Check(rule, add);
        OverflowRules.CheckAlone(rule, add);
        if (rule.OnError == OnError.Local && rule.AllLimits.FirstOrDefault(limit => limit is CreditsSpec or QueueSpec) is { } shared)
        {
            add("on-error", $"on-error is local, but algorithm {shared.Algorithm} cannot be counted in each process; use allow or deny");
        }

        if (rule is { Deliver: not null, Limit: not (QueueSpec or null) })
        {
            add("deliver", $"deliver goes with the algorithm queue, not with {rule.Limit.Algorithm}");
        }

        if (rule.Durability == Durability.Memory && rule.AllLimits.Any(limit => limit is CreditsSpec))
        {
            add("durability", "durability is memory, which algorithm credits cannot be: a balance that is lost never comes back; use auto or persisted");
        }

        if (rule is { AcrossRegions: true, Plans: not null })
        {
            add("across-regions", "across-regions is true, which a rule with plans cannot be; leave it out");
        }
        else if (rule is { AcrossRegions: true, Limit: not (null or TokenBucketSpec { Bandwidths.Count: 1 }) })
        {
            add("across-regions", "across-regions is true, which only algorithm token-bucket with one bandwidth can be; leave it out");
        }
        else if (rule is { AcrossRegions: true, Limit.HasLockout: true })
        {
            add("across-regions", "across-regions is true, but regions do not share a lockout; leave one of them out");
        }

        if (rule.Prefetch.Permits > 0 && rule.Limit is not null && PrefetchObstacleOf(rule) is { } obstacle)
        {
            add("prefetch", $"prefetch is {rule.Prefetch.Permits}, which does not go with {obstacle}; leave it out");
        }
    }

    private static string? PrefetchObstacleOf(Rule rule) =>
        rule.Limit.HasLockout ? "lockout"
        : !rule.Limit.CanPrefetch ? $"these numbers of algorithm {rule.Limit.Algorithm}"
        : rule.HasOwnLimits ? "limits that depend on the caller"
        : rule.AcrossRegions ? "across-regions"
        : rule.IsPersisted() ? "buckets in storage, where buckets that need over a minute to refill are by default"
        : null;

    private static void CheckNamed(Rule rule, Action<string, string> add)
    {
        if (rule.OnlyByName && (rule.Match?.Count > 0 ? "match" : rule.InsteadOf?.Count > 0 ? "instead-of" : null) is { } unused)
        {
            add("only-by-name", $"only-by-name is true, so {unused} would have no effect; leave one of them out");
        }
    }

    private static void CheckAbsent(Rule rule, Action<string, string> add)
    {
        foreach (var absent in (rule.Match ?? []).Where(condition => condition is { Kind: ConditionKind.Absent }).Select(condition => condition.Attribute))
        {
            var isKey = rule.Key?.Any(part => string.Equals(part?.Attribute, absent, StringComparison.Ordinal)) == true;
            if (isKey || rule.Cost.Needs(absent))
            {
                add($"match.{absent}", $"the attribute '{absent}' must be absent, but it makes the {(isKey ? "key" : "cost")}, so no request would match");
            }
        }
    }

    /// <summary>Checks the fields that make a rule different for some callers.</summary>
    private static void CheckCallers(Rule rule, Action<string, string> add)
    {
        if (rule.Plans is not null && rule.AllLimits.FirstOrDefault(limit => limit is QueueSpec or FairShareSpec) is { } limit)
        {
            add("limit", $"algorithm {limit.Algorithm} cannot have plans; use a rule for each plan");
        }

        if (rule.Limit is FairShareSpec { By: var by } && AttributeName.FaultOf(by) is { } fault)
        {
            add("limit.by", $"the attribute name '{ShownText.Of(by)}' {fault}");
        }

        if (rule.Percent != 100)
        {
            CheckPercent(rule, add);
        }
    }

    private static void CheckPercent(Rule rule, Action<string, string> add)
    {
        if (rule.Mode != RuleMode.Enforce)
        {
            add("percent", "percent goes with mode enforce; leave it out");
        }
        else if (rule.Key is { Count: 0 })
        {
            add("percent", "percent is a share of keys, and the rule has no key; add one");
        }
        else if (rule.Limit is QueueSpec)
        {
            add("percent", "algorithm queue cannot be enforced for a part of the keys; leave it out");
        }
    }
}
