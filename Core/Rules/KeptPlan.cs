using Throttle.Core.Fields;

namespace Throttle.Core.Rules;

/// <summary>A stored plan beneath another override. It applies again when that override ends or is removed.</summary>
/// <param name="Plan">The name of the plan.</param>
/// <param name="Note">Who stored the plan, and why.</param>
/// <param name="Until">The instant at which the plan ends by itself; null for never.</param>
internal sealed record KeptPlan(string Plan, EditNote Note, DateTimeOffset? Until)
{
    /// <summary>The most plans beneath one override: each plan of a rule, and the default.</summary>
    public const int MaxCount = RuleLimits.MaxPlans + 1;

    private static readonly KeptPlan Blank = new("", new(""), null);

    private static readonly FieldTable<KeptPlan> Table = new(
        Blank,
        new Field<KeptPlan, string?>("plan", Text("pro"), p => p.Plan, (p, v) => p with { Plan = v ?? "" }, "The name of the plan.")
        {
            IsRequired = true,
        },
        new Field<KeptPlan, DateTimeOffset?>("until", new InstantKind(), p => p.Until, (p, v) => p with { Until = v }, "When it ends."),
        new Field<KeptPlan, string?>(
            "author", Text("anna"), p => p.Note.Author, (p, v) => p with { Note = p.Note with { Author = v ?? "" } }, "Who stored it."),
        new Field<KeptPlan, string?>(
            "reason", Text("paid"), p => p.Note.Comment, (p, v) => p with { Note = p.Note with { Comment = v } }, "Why it was stored."));

    /// <summary>Reads, writes and packs a list of these plans.</summary>
    public static ListKind<KeptPlan> ListKind { get; } = new(Table, Blank, MaxCount, "with a plan");

    private static TextKind Text(string example) => new("text", example, _ => null);
}
