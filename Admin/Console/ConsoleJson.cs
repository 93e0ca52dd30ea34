using System.Text.Json.Serialization;

namespace Throttle.Server.Console;

/// <summary>Writes the answers of <c>/console/session</c>.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ConsoleSession))]
internal sealed partial class ConsoleJson : JsonSerializerContext;
