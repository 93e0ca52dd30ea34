using System.Text.Json;
using System.Text.Json.Serialization;

namespace Throttle.Server.Access;

/// <summary>Writes scopes as words, such as <c>"ask, refund"</c>.</summary>
internal sealed class ScopeConverter() : JsonStringEnumConverter<AccessScopes>(JsonNamingPolicy.CamelCase, allowIntegerValues: false);
