using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <content>Bodies about the history of the rules, and about changes by administrators.</content>
internal static partial class Bodies
{
    /// <summary>One page of the versions of the rules.</summary>
    /// <param name="Versions">The versions, the newest first.</param>
    /// <param name="Next">The value of before for the next page; null on the last page.</param>
    public sealed record RuleVersions(IEnumerable<RuleVersion> Versions, long? Next);

    /// <summary>A version of the rules.</summary>
    /// <param name="Version">The number of the version.</param>
    /// <param name="At">The instant of the edit, in seconds since 1970.</param>
    /// <param name="Author">Who made the edit: admin for the admin token, local for a caller on the server's machine, file for the rule
    /// file, or the name that a program gave.</param>
    /// <param name="Comment">The reason for the edit.</param>
    /// <param name="Added">The number of new rules.</param>
    /// <param name="Removed">The number of removed rules.</param>
    /// <param name="Changed">The number of changed rules.</param>
    public sealed record RuleVersion(
        long Version,
        decimal At,
        string Author,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Comment,
        int Added,
        int Removed,
        int Changed)
    {
        /// <summary>Creates the body of a version.</summary>
        public static RuleVersion Of(Core.Rules.RuleVersion version) => new(
            version.Number, Seconds.Of(version.At), version.Note.Author, version.Note.Comment, version.Added, version.Removed, version.Changed);
    }

    /// <summary>The difference between two versions of the rules.</summary>
    /// <param name="From">The number of the older version; null if the newer one is the oldest that is kept.</param>
    /// <param name="To">The number of the newer version.</param>
    /// <param name="Added">The rules that only the newer version has.</param>
    /// <param name="Removed">The rules that only the older version has.</param>
    /// <param name="Changed">The rules that both have with different contents, with the fields that differ.</param>
    /// <param name="Reordered">Whether the common rules have another order.</param>
    /// <param name="Effects">What the change does to balances, quotas and queued work; missing if it does nothing to them.</param>
    public sealed record RuleDifference(
        long? From,
        long To,
        IEnumerable<Rule> Added,
        IEnumerable<Rule> Removed,
        IReadOnlyList<RuleChange> Changed,
        bool Reordered,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IEnumerable<Effect>? Effects = null);

    /// <summary>One effect of a change on stored state.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Code">The kind of effect, such as balances-rest or quotas-end.</param>
    /// <param name="Warning">Whether state is lost or out of the reach of its keys afterwards, or the rule is likely a mistake.</param>
    /// <param name="Message">The effect, for people.</param>
    public sealed record Effect(string Rule, string Code, bool Warning, string Message)
    {
        /// <summary>Creates the body of an effect.</summary>
        public static Effect Of(StateEffect effect) => new(effect.Rule, effect.Code, effect.Warning, effect.Message);
    }

    /// <summary>What the operations on a rule would do to stored state.</summary>
    /// <param name="Remove">The effects of deleting the rule.</param>
    /// <param name="Reset">The effects of resetting one of its keys.</param>
    /// <param name="Purge">The effects of purging its buckets.</param>
    public sealed record RuleEffects(IEnumerable<Effect> Remove, IEnumerable<Effect> Reset, IEnumerable<Effect> Purge)
    {
        /// <summary>The likely mistakes of the rule as it is.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public IReadOnlyList<RuleWarning>? Warnings { get; init; }
    }

    /// <summary>Gives a rule another id.</summary>
    /// <param name="To">The new id.</param>
    public sealed record RenameRequest(string To);

    /// <summary>Puts an earlier version of the rules in force again.</summary>
    /// <param name="Version">The number of the earlier version.</param>
    public sealed record RollbackRequest([property: Range(0L, Limits.MaxPermits)][property: JsonConverter(typeof(WholeNumberConverter))] long Version);

    /// <summary>One page of the changes by administrators.</summary>
    /// <param name="Entries">The changes, the newest first.</param>
    /// <param name="Next">The value of before for the next page; null on the last page.</param>
    public sealed record AuditPage(IEnumerable<AuditEntry> Entries, long? Next);

    /// <summary>A change by an administrator.</summary>
    /// <param name="At">The instant of the change, in seconds since 1970.</param>
    /// <param name="Author">Who made the change; the same names as in the history of the rules.</param>
    /// <param name="Action">
    /// The kind of change: edit-rules, purge, set-override, remove-override, reset, credit, debit, set-factor, return, erase, retry-failed,
    /// remove-failed or clear-queue.
    /// </param>
    /// <param name="Rule">The rule's id. An edit lists up to ten changed rules and the number of further ones, with commas between them.</param>
    /// <param name="Key">The key of the bucket or of the override; missing for edits of the rules.</param>
    /// <param name="Before">The value before the change: the version of the rules, the limit of the override, the factor, or the remaining permits of the bucket.</param>
    /// <param name="After">The same value after the change.</param>
    /// <param name="Comment">The reason for the change.</param>
    public sealed record AuditEntry(
        decimal At,
        string Author,
        string Action,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Rule,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Key,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Before,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? After,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Comment)
    {
        /// <summary>Creates the body of an entry.</summary>
        public static AuditEntry Of(Core.Audit.AuditEntry entry) => new(
            Seconds.Of(entry.At), entry.Author, entry.Action, entry.Rule, entry.Key, entry.Before, entry.After, entry.Comment);
    }
}
