using System.Text.Json.Serialization;

namespace Throttle.Server.OldNames;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(OldNamesFront.RanAnswer))]
internal sealed partial class OldNamesJson : JsonSerializerContext;
