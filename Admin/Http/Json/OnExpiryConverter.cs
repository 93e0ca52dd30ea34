using System.Text.Json;
using Throttle.Core;

namespace Throttle.Server.Http;

/// <summary>Reads what happens to the permits of a hold that nobody settles.</summary>
internal sealed class OnExpiryConverter() : ValueConverter<OnExpiry>("keep or return")
{
    /// <inheritdoc/>
    protected override bool TryRead(ref Utf8JsonReader reader, out OnExpiry value)
    {
        value = reader.TokenType == JsonTokenType.String && reader.ValueTextEquals("return"u8) ? OnExpiry.Return : OnExpiry.Keep;
        return value == OnExpiry.Return || (reader.TokenType == JsonTokenType.String && reader.ValueTextEquals("keep"u8));
    }
}
