using System.Text.Json;
using System.Text.Json.Serialization;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Server.Http;

/// <content>Bodies about the limits of single keys.</content>
internal static partial class Bodies
{
    /// <summary>One page of the overrides.</summary>
    /// <param name="Overrides">The overrides, ordered by rule and key.</param>
    /// <param name="Next">The value of after for the next page; null on the last page.</param>
    public sealed record OverridePage(IEnumerable<Override> Overrides, string? Next);

    /// <summary>A limit that replaces that of a rule for a key or a pattern of keys. Its schema is derived from <see cref="OverrideFields"/>.</summary>
    /// <param name="Value">The override.</param>
    /// <param name="Resting">Why the rule cannot follow the override; null if it can.</param>
    [JsonConverter(typeof(OverrideConverter))]
    public sealed record Override(KeyOverride Value, string? Resting = null)
    {
        /// <summary>Why no ordinary request has the key; null if one can.</summary>
        public string? Warning { get; init; }

        /// <summary>Creates the body of an override that has the present id of its rule, and may be resting.</summary>
        public static Override Under(Core.Rules.RuleSet set, KeyOverride value)
        {
            var index = set.IndexOf(value.Rule);
            if (index < 0)
            {
                return new(value);
            }

            var rule = set.Rules[index];
            var warning = DeadValues.OfOverride(rule, value.Key) ?? PathGuids.WarningFor(PathGuids.FindLowerKey(set, index, value.Key));
            return new(value, value.ObstacleIn(rule)) { Warning = warning };
        }
    }

    /// <summary>Tells whether there was an override.</summary>
    /// <param name="Removed">Whether there was an override, which is now removed.</param>
    public sealed record OverrideRemoved(bool Removed);

    /// <summary>Writes overrides according to their table of fields.</summary>
    public sealed class OverrideConverter : JsonConverter<Override>
    {
        /// <inheritdoc/>
        public override Override Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("Use RuleFileReader to read overrides; it reports all faults.");

        /// <inheritdoc/>
        public override void Write(Utf8JsonWriter writer, Override value, JsonSerializerOptions options)
        {
            var json = OverrideFields.ToJson(value.Value);
            if (value.Resting is not null)
            {
                json[OverrideFields.Resting] = value.Resting;
            }

            if (value.Warning is not null)
            {
                json[OverrideFields.Warning] = value.Warning;
            }

            json.WriteTo(writer);
        }
    }
}
