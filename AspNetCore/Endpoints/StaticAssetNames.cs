using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticAssets;

namespace Throttle.AspNetCore.Endpoints;

/// <summary><c>MapStaticAssets</c> also serves a file under a fingerprinted name, and under those of its compressed forms.</summary>
internal static class StaticAssetNames
{
    private static readonly string[] Compressions = [".gz", ".br", ".zst"];

    /// <summary>Returns the name of the file, if an endpoint serves it under another one; otherwise null.</summary>
    public static string? FindOriginal(Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<StaticAssetDescriptor>() is not { } asset)
        {
            return null;
        }

        var label = asset.Properties.FirstOrDefault(property => property.Name == "label")?.Value;
        var name = NameOf(label ?? asset.Route);
        var isEncoded = asset.ResponseHeaders.Any(header => header.Name.Equals("Content-Encoding", StringComparison.OrdinalIgnoreCase));
        if (isEncoded && Array.Find(Compressions, ending => name.EndsWith(ending, StringComparison.Ordinal)) is { } compression)
        {
            name = name[..^compression.Length];
        }

        return name == NameOf(asset.Route) ? null : name;
    }

    /// <summary>Returns the path with another name at its end.</summary>
    public static PathString Rename(PathString path, string name)
    {
        var text = (path.Value ?? "").TrimEnd('/');
        return new($"{text[..Math.Max(0, text.LastIndexOf('/'))]}/{name}");
    }

    private static string NameOf(string route) => route[(route.LastIndexOf('/') + 1)..];
}
