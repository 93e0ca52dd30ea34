using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Throttle.Server.Envoy;

/// <summary>
/// The bodies of Envoy's ratelimit service, in the JSON mapping of protocol buffers. This mapping leaves out zeros and empty values.
/// </summary>
internal static class EnvoyBodies
{
    /// <summary>Writes units with the protocol's names.</summary>
    public sealed class UnitConverter() : JsonStringEnumConverter<EnvoyUnit>(JsonNamingPolicy.SnakeCaseUpper);

    /// <summary>Asks whether a request is within its limits.</summary>
    /// <remarks>
    /// This type only describes the body in the OpenAPI document. <see cref="EnvoyRequestJson"/> reads the request, because its members
    /// have two names each and the serializer knows only one.
    /// </remarks>
    /// <param name="Domain">The domain of the limits.</param>
    /// <param name="Descriptors">The descriptors, 1 to 1,000. Each is decided separately. Names can also be written with underscores.</param>
    /// <param name="HitsAddend">The hits of descriptors without a value of their own; 0 and a missing value mean 1.</param>
    public sealed record EnvoyRequest(
        string Domain, IReadOnlyList<EnvoyDescriptor> Descriptors, [property: Range(0L, uint.MaxValue)] long? HitsAddend = null);

    /// <summary>A descriptor, which selects a limit.</summary>
    /// <param name="Entries">The entries, at most 32, in the same order as in the configuration.</param>
    /// <param name="Limit">A limit that overrides the configuration, if the domain is known.</param>
    /// <param name="HitsAddend">The hits of this descriptor, a whole number as a string or a number. With 0, the answer tells whether there
    /// is room, and nothing is counted. If the hits are refused, they use up the rest of the window.</param>
    /// <param name="IsNegativeHits">Whether the hits are given back instead of taken. This needs the scope refund.</param>
    public sealed record EnvoyDescriptor(
        IReadOnlyList<EnvoyEntry>? Entries = null, EnvoyCarriedLimit? Limit = null, string? HitsAddend = null, bool? IsNegativeHits = null);

    /// <summary>One entry of a descriptor.</summary>
    /// <param name="Key">The entry's key.</param>
    /// <param name="Value">The entry's value.</param>
    public sealed record EnvoyEntry(string Key, string? Value = null);

    /// <summary>A limit that comes with the request.</summary>
    /// <param name="Unit">The unit of time.</param>
    /// <param name="RequestsPerUnit">The allowed requests in each unit.</param>
    public sealed record EnvoyCarriedLimit(
        [property: JsonConverter(typeof(UnitConverter))] EnvoyUnit Unit, [property: Range(0L, uint.MaxValue)] long? RequestsPerUnit = null);

    /// <summary>Tells whether a request is within its limits.</summary>
    /// <param name="OverallCode">OK or OVER_LIMIT.</param>
    /// <param name="Statuses">The result for each descriptor, in order.</param>
    /// <param name="ResponseHeadersToAdd">Only with --envoy-headers.</param>
    /// <param name="DynamicMetadata">Only with --envoy-metadata.</param>
    public sealed record EnvoyResponse(
        string OverallCode,
        IEnumerable<EnvoyStatus> Statuses,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] EnvoyHeader[]? ResponseHeadersToAdd,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] JsonObject? DynamicMetadata)
    {
        /// <summary>Creates the body from an answer.</summary>
        public static EnvoyResponse Of(EnvoyAnswer answer) => new(
            CodeOf(answer.Verdict.IsOver), answer.Verdict.Statuses.Select(EnvoyStatus.Of), answer.Headers.Length == 0 ? null : answer.Headers, answer.Metadata);
    }

    /// <summary>The result for one descriptor.</summary>
    /// <param name="Code">OK or OVER_LIMIT.</param>
    /// <param name="CurrentLimit">The applied limit; missing if there is none.</param>
    /// <param name="LimitRemaining">The remaining hits; missing if this is 0, and 4294967295 for an unlimited one.</param>
    /// <param name="DurationUntilReset">The time until the end of the window, in whole seconds, such as 42s.</param>
    public sealed record EnvoyStatus(
        string Code,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] EnvoyLimit? CurrentLimit,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] uint LimitRemaining,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? DurationUntilReset)
    {
        /// <summary>Creates the result for one descriptor.</summary>
        public static EnvoyStatus Of(Envoy.EnvoyStatus status) => new(
            CodeOf(status.IsOver),
            status.Limit is { } limit ? new(limit.Name.Length > 0 ? limit.Name : null, limit.RequestsPerUnit, limit.Unit) : null,
            status.Remaining,
            status.Limit is null || status.ResetSeconds is null
                ? null
                : string.Create(CultureInfo.InvariantCulture, $"{status.ResetSeconds}s"));
    }

    /// <summary>A limit.</summary>
    /// <param name="Name">The limit's name; missing if it has none.</param>
    /// <param name="RequestsPerUnit">The allowed requests in each unit; missing if this is 0.</param>
    /// <param name="Unit">The unit of time; missing for one of Throttle's rules.</param>
    public sealed record EnvoyLimit(
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Name,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] uint RequestsPerUnit,
        [property: JsonConverter(typeof(UnitConverter))][property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] EnvoyUnit Unit);

    /// <summary>A header for the response to the client's request.</summary>
    /// <param name="Key">The header's name.</param>
    /// <param name="Value">The header's value.</param>
    public sealed record EnvoyHeader(string Key, string Value)
    {
        /// <summary>Creates a header with a number.</summary>
        public static EnvoyHeader Of(string key, long value) => new(key, value.ToString(CultureInfo.InvariantCulture));
    }

    private static string CodeOf(bool isOver) => isOver ? "OVER_LIMIT" : "OK";
}
