using System.ComponentModel;
using System.Text.Json.Nodes;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;
using Throttle.Core.Rules.Fields;

namespace Throttle.Core.Rules;

/// <summary>The fields of an override beside its rule and its key. Reading, writing, validating and the wire format are derived from them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OverrideFields
{
    /// <summary>The longest key or pattern, in characters.</summary>
    public const int MaxKeyLength = 1_024;

    /// <summary>The field in which the API tells why an override does not apply. It is not stored.</summary>
    internal const string Resting = "resting";

    /// <summary>The field in which the API tells that no ordinary request has the key. It is not stored.</summary>
    internal const string Warning = "warning";

    private static readonly string[] Names = ["rule", "key", "author"];

    private static readonly FieldTable<KeyOverride> Table = new(
        new("", "", new UnlimitedSpec(), EditNote.Program),
        new Field<KeyOverride, LimiterSpec>(
            "limit", new OneLimitKind(), o => o.Limit, (o, v) => o with { Limit = v }, "The limit, as in a rule; give this or plan.")
        {
            IsRequired = true,
            Alternative = "plan",
            AppliesTo = o => o.Plan is null,
            Otherwise = "does not go with plan; use one of them",
        },
        new Field<KeyOverride, DateTimeOffset?>("until", new InstantKind(), o => o.Until, (o, v) => o with { Until = v }, "When the override ends by itself."),
        new Field<KeyOverride, string?>(
            "reason",
            new TextKind("text", "\"They test their new release.\"", ReasonFault),
            o => o.Note.Comment,
            (o, v) => o with { Note = o.Note with { Comment = v } },
            "Why there is an override."),
        new Field<KeyOverride, string?>(
            "plan",
            new TextKind("text", "pro", _ => null),
            o => o.Plan,
            (o, v) => o with { Plan = v },
            "The plan of the rule that the key has, whichever plan its requests name; give this or limit.")
        {
            IsExtension = true,
        },
        new Field<KeyOverride, ValueList<KeptPlan>>(
            "then",
            KeptPlan.ListKind,
            o => o.Then,
            (o, v) => o with { Then = v },
            "The stored plans that apply again after this override, in order. Ignored in requests.")
        {
            IsExtension = true,
            AppliesTo = o => o.Then.Count > 0,
        });

    /// <summary>Reads an override. Faults are recorded, and faulty fields get valid substitutes.</summary>
    /// <param name="node">The fields.</param>
    /// <param name="rule">The id of the rule.</param>
    /// <param name="key">The key or pattern.</param>
    /// <param name="author">Who sets the override.</param>
    /// <param name="faults">Receives the faults.</param>
    /// <param name="algorithm">The algorithm of a limit that does not name one; null if it must.</param>
    public static KeyOverride Read(FieldNode node, string rule, string key, string author, FieldFaults faults, string? algorithm = null)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(faults);
        return Of(ReadFields(node, faults, algorithm, rule: null), rule, key, author);
    }

    /// <summary>Converts an override to JSON, with the same names and texts as in YAML.</summary>
    public static JsonObject ToJson(KeyOverride value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return Table.Write(value, new() { [Names[0]] = value.Rule, [Names[1]] = value.Key, [Names[2]] = value.Note.Author });
    }

    /// <summary>Returns the JSON Schema of an override.</summary>
    public static JsonObject Schema()
    {
        var schema = Table.Schema();
        foreach (var name in Names)
        {
            schema["properties"]!.AsObject().Insert(0, name, new JsonObject { ["type"] = "string", ["description"] = "Ignored in requests." });
        }

        schema["properties"]![Resting] = new JsonObject
        {
            ["type"] = "string",
            ["description"] = "Why the rule cannot follow the override now; missing if it can. Ignored in requests.",
        };
        schema["properties"]![Warning] = new JsonObject
        {
            ["type"] = "string",
            ["description"] = "Why no ordinary request has this key; missing if one can. Ignored in requests.",
        };
        return schema;
    }

    /// <summary>Packs the fields into numbers and texts, for wires and storage.</summary>
    public static (long[] Numbers, string?[] Texts) Pack(KeyOverride value)
    {
        ArgumentNullException.ThrowIfNull(value);
        var to = new PackWriter();
        Table.Pack(value, to);
        return (to.Numbers, to.Texts);
    }

    /// <summary>Reads the fields that <see cref="Pack"/> wrote.</summary>
    /// <exception cref="FormatException">The override uses something that this version does not know.</exception>
    public static KeyOverride Unpack(string rule, string key, string author, long[] numbers, string?[] texts)
    {
        var from = new PackReader(numbers, texts);
        var value = Of(Table.Unpack(from), rule, key, author);
        from.End();
        return value;
    }

    /// <summary>Reads an override for a rule. A limit without an algorithm gets the rule's first one whose fields fit best.</summary>
    internal static KeyOverride ReadFor(Rule rule, FieldNode node, string key, string author, FieldFaults faults)
    {
        var algorithm = KeyOverride.AlgorithmsOf(rule).MinBy(CountFaults);
        return Of(ReadFields(node, faults, algorithm, rule), rule.Id, key, author);

        int CountFaults(string candidate)
        {
            var found = new FieldFaults();
            ReadFields(node, found, candidate, rule);
            return found.All.Count();
        }
    }

    /// <summary>Reports every fault as a path and a message without the final full stop.</summary>
    internal static void Check(KeyOverride value, Action<string, string> add)
    {
        if (value.Key.Length > MaxKeyLength)
        {
            add("key", $"the key has {value.Key.Length} characters; use at most {MaxKeyLength}");
        }

        if (KeyPattern.Of(value.Key) is null)
        {
            add("key", "a star stands for the rest of a key only at the start or at the end; write \\* for an ordinary star");
        }

        Table.Check("", "", value, add);
    }

    private static KeyOverride ReadFields(FieldNode node, FieldFaults faults, string? algorithm, Rule? rule)
    {
        if (node is not FieldMap map)
        {
            faults.Add("", node.Line, $"An override is a mapping with limit or plan, until and reason, not {node.Kind}.");
            return new("", "", new UnlimitedSpec(), EditNote.Program);
        }

        if (algorithm is not null)
        {
            map = map with { Entries = [.. map.Entries.Select(entry => (entry.Name, WithAlgorithm(entry, algorithm)))] };
        }

        // Callers may change the JSON of an override and send it back. Its name is known already.
        var fields = new MapReader(map, "", faults);
        Array.ForEach(Names, name => fields.Find(name));
        fields.Find(Resting);
        fields.Find(Warning);
        var value = Table.Read(fields);
        return fields.Find("limit") is FieldMap limit
            ? value with { Limit = OverrideCalendar.KeepExplicit(value.Limit, new(limit, "limit", new FieldFaults()), rule) }
            : value;
    }

    private static FieldNode WithAlgorithm((FieldScalar Name, FieldNode Value) entry, string algorithm) =>
        entry is ({ Text: "limit" }, FieldMap limit) && !limit.Entries.Any(field => field.Name.Text == "algorithm")
            ? limit with { Entries = [(new("algorithm", IsPlain: true, limit.Line), new FieldScalar(algorithm, IsPlain: true, limit.Line)), .. limit.Entries] }
            : entry.Value;

    private static KeyOverride Of(KeyOverride fields, string rule, string key, string author) =>
        fields with { Rule = rule, Key = key, Note = fields.Note with { Author = author } };

    private static string? ReasonFault(string reason) =>
        EditNote.IsComment(reason) ? null : $"is too long or has control characters; use one line of at most {EditNote.MaxCommentLength} characters";
}
