using Throttle.Core.Fields;

namespace Throttle.Core.Rules;

/// <summary>The names that rule files had before version 0.1.0. They are read, but never written or suggested.</summary>
internal static class OldRuleNames
{
    /// <summary>Returns a rule with today's names. A field that is given under both names counts as repeated.</summary>
    public static FieldMap Translate(FieldMap rule) => rule with { Entries = [.. rule.Entries.Select(Translate)] };

    private static (FieldScalar, FieldNode) Translate((FieldScalar Name, FieldNode Value) field) => field switch
    {
        ({ Text: "replicate" }, _) => (field.Name with { Text = "across-regions" }, field.Value),
        ({ Text: "on-change" }, FieldScalar { Text: "keep" } word) => (field.Name, word with { Text = "carry-over" }),
        _ => field,
    };
}
