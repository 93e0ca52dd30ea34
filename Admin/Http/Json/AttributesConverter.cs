using System.Text.Json;

namespace Throttle.Server.Http;

/// <summary>Reads attributes in the same way as <c>POST /v1/acquire</c>.</summary>
internal sealed class AttributesConverter() : ValueConverter<Bodies.GivenAttributes>("a JSON object")
{
    /// <inheritdoc/>
    protected override bool TryRead(ref Utf8JsonReader reader, out Bodies.GivenAttributes value)
    {
        value = new(AcquireJson.ReadAttributes(ref reader, ""));
        return true;
    }
}
