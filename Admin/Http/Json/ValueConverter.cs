using System.Text.Json;
using System.Text.Json.Serialization;

namespace Throttle.Server.Http;

/// <summary>Reads a value that can have several forms in JSON.</summary>
/// <param name="allowed">The allowed values, for error messages.</param>
internal abstract class ValueConverter<T>(string allowed) : JsonConverter<T>, IValueConverter
{
    /// <inheritdoc/>
    public string Allowed => allowed;

    /// <inheritdoc/>
    public sealed override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        TryRead(ref reader, out var value) ? value : throw new JsonException();

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        throw new NotSupportedException($"{typeof(T).Name} occurs only in requests.");

    /// <summary>Reads the value. Returns false if it is invalid.</summary>
    protected abstract bool TryRead(ref Utf8JsonReader reader, out T value);
}
