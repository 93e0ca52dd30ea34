using System.Text.Json;
using System.Text.Json.Serialization;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>
/// The bodies of requests and answers. Times are decimal seconds, exact to 100 ns; instants are seconds since 1970. The OpenAPI document is
/// derived from these types and their comments.
/// </summary>
internal static partial class Bodies
{
    /// <summary>Writes modes with the same names as rule files.</summary>
    public sealed class ModeConverter() : JsonStringEnumConverter<RuleMode>(JsonNamingPolicy.CamelCase);

    /// <summary>Tells that the process answers.</summary>
    /// <param name="Status">Always <c>live</c>.</param>
    public sealed record Live(string Status);

    /// <summary>Tells whether the node accepts requests.</summary>
    /// <param name="Status"><c>ready</c>, or with status 503 <c>stopping</c> or <c>not-ready</c>.</param>
    /// <param name="Reason">The reason why the node is not ready.</param>
    /// <param name="Warning">A problem that an operator must solve, although the node is ready.</param>
    /// <param name="RulesVersion">The version of the rules in force.</param>
    /// <param name="Rules">The number of rules in force.</param>
    /// <param name="RuleFileError">The fault of the current rule file. The rules from before this edit stay in force.</param>
    /// <param name="VirtualClock">Whether the server uses a virtual clock, which only moves on request.</param>
    /// <param name="Now">The current instant in seconds since 1970.</param>
    /// <param name="Utc">The same instant as ISO 8601.</param>
    public sealed record Ready(
        string Status,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Reason,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Warning,
        long RulesVersion,
        int Rules,
        string? RuleFileError,
        bool VirtualClock,
        decimal Now,
        DateTime Utc);

    /// <summary>Moves the virtual clock, either by <c>advance</c> or by <c>to</c>.</summary>
    /// <param name="Advance">The time to add: a duration such as 1.5s, or a number of seconds; at most 400 days.</param>
    /// <param name="To">The new instant: ISO 8601 with an offset, or seconds since 1970; not before the current instant.</param>
    public sealed record ClockMove(
        [property: JsonConverter(typeof(DurationConverter))] TimeSpan? Advance = null,
        [property: JsonConverter(typeof(InstantConverter))] DateTimeOffset? To = null);

    /// <summary>The current instant of the virtual clock.</summary>
    /// <param name="Now">The instant in seconds since 1970.</param>
    /// <param name="Utc">The same instant as ISO 8601.</param>
    public sealed record ClockAnswer(decimal Now, DateTime Utc);

    /// <summary>The number of decisions, by rule and node.</summary>
    /// <param name="Since">The instant at which the count began, in seconds since 1970.</param>
    /// <param name="Nodes">The nodes that count decisions.</param>
    /// <param name="Rules">All rules that were ever asked, by id. <c>(removed)</c> stands for rules that were removed long ago.</param>
    public sealed record Usage(decimal Since, IEnumerable<UsageNode> Nodes, IEnumerable<RuleUsage> Rules);

    /// <summary>A node that counts decisions.</summary>
    /// <param name="Node">The node's name. In a cluster it changes with each restart.</param>
    /// <param name="Ended">Whether the node has stopped. Its counts remain.</param>
    public sealed record UsageNode(string Node, bool Ended);

    /// <summary>The decisions of a rule, in total and by node.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Allowed">Decisions that allowed the request.</param>
    /// <param name="Refused">Decisions that refused the request.</param>
    /// <param name="ShadowRefused">Decisions that a shadow rule would have refused.</param>
    /// <param name="Errors">Decisions for which the rule could not be asked, so that its on-error decided.</param>
    /// <param name="Permits">The granted permits, including those that were given back later.</param>
    /// <param name="Nodes">The same counts by node.</param>
    public sealed record RuleUsage(
        string Rule, long Allowed, long Refused, long ShadowRefused, long Errors, long Permits, IEnumerable<NodeUsage> Nodes);

    /// <summary>The decisions of a rule on one node.</summary>
    /// <param name="Node">The node's name. <c>(earlier)</c> stands for nodes that stopped long ago.</param>
    /// <param name="Allowed">Decisions that allowed the request.</param>
    /// <param name="Refused">Decisions that refused the request.</param>
    /// <param name="ShadowRefused">Decisions that a shadow rule would have refused.</param>
    /// <param name="Errors">Decisions for which the rule could not be asked, so that its on-error decided.</param>
    /// <param name="Permits">The granted permits, including those that were given back later.</param>
    public sealed record NodeUsage(string Node, long Allowed, long Refused, long ShadowRefused, long Errors, long Permits);

    /// <summary>The version of the rules.</summary>
    /// <param name="Version">The version.</param>
    public sealed record VersionAnswer(long Version);

    /// <summary>The rules in force.</summary>
    /// <param name="Version">The version of the rule set, which is also the ETag. In requests it is ignored; use If-Match instead.</param>
    /// <param name="Nodes">In a cluster: the version of the rules that each node applies. In requests it is ignored.</param>
    /// <param name="Rules">The rules, in order.</param>
    public sealed record RuleSet(
        long Version,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<NodeRules>? Nodes,
        IEnumerable<Rule> Rules)
    {
        /// <summary>The first 100 likely mistakes, such as a pattern that matches no request. In requests it is ignored.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public IReadOnlyList<RuleWarning>? Warnings { get; init; }
    }

    /// <summary>A sign that a valid rule does not do what its author wants.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Message">The mistake and its remedy, for people.</param>
    public sealed record RuleWarning(string Rule, string Message);

    /// <summary>A rule in the form of a rule file. Its schema is derived from <see cref="RuleFields"/>.</summary>
    /// <param name="Value">The rule.</param>
    [JsonConverter(typeof(RuleConverter))]
    public sealed record Rule(Core.Rules.Rule Value);

    /// <summary>Writes rules according to their table of fields.</summary>
    public sealed class RuleConverter : JsonConverter<Rule>
    {
        /// <inheritdoc/>
        public override Rule Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("Use RuleFileReader to read rules; it reports the line of a fault.");

        /// <inheritdoc/>
        public override void Write(Utf8JsonWriter writer, Rule value, JsonSerializerOptions options) => RuleFields.ToJson(value.Value).WriteTo(writer);
    }
}
