using System.Text.Json.Serialization;

namespace Throttle.Server.Gubernator;

/// <summary>The answer to one item.</summary>
/// <param name="IsOver">Whether the item was refused.</param>
/// <param name="Limit">The limit in the request.</param>
/// <param name="Remaining">The remaining permits.</param>
/// <param name="ResetTime">The instant at which the window ends or the bucket is full, in milliseconds since 1970, rounded up.</param>
/// <param name="Error">The reason why there is no answer; empty if there is one. After an error, the other fields are 0.</param>
[JsonNumberHandling(JsonNumberHandling.WriteAsString)]
internal readonly record struct RateLimitAnswer(
    [property: JsonIgnore] bool IsOver, long Limit, long Remaining, [property: JsonPropertyName("reset_time")] long ResetTime, string Error)
{
    // Status and Metadata are never null. The OpenAPI document promises nullable types, which generated clients keep.

    /// <summary>OVER_LIMIT if this item was refused, otherwise UNDER_LIMIT.</summary>
    [JsonPropertyOrder(-1)]
    public string? Status => IsOver ? "OVER_LIMIT" : "UNDER_LIMIT";

    /// <summary>Always empty.</summary>
    public IReadOnlyDictionary<string, string>? Metadata => System.Collections.Immutable.ImmutableDictionary<string, string>.Empty;

    /// <summary>Creates the answer for an item with an error.</summary>
    public static RateLimitAnswer Failed(string error) => new(false, 0, 0, 0, error);
}
