using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Throttle.Core.Time;

namespace Throttle.Server.Access;

/// <summary>Reads the end of a token as the serializer reads any instant, or as <see cref="InstantText"/> does.</summary>
internal sealed class UntilConverter : JsonConverter<DateTimeOffset>
{
    /// <inheritdoc/>
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TryGetDateTimeOffset(out var until) || InstantText.TryParse(reader.GetString()!, DateTimeStyles.AssumeLocal, out until))
        {
            return until;
        }

        throw new JsonException();
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) => writer.WriteStringValue(value);
}
