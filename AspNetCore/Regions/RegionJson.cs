using System.Text.Json.Serialization;
using Throttle.Core.Regions;

namespace Throttle.AspNetCore.Regions;

/// <summary>Reads and writes the messages between regions as JSON.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RegionPage))]
[JsonSerializable(typeof(RegionAnswer))]
internal sealed partial class RegionJson : JsonSerializerContext;
