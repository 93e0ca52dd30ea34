using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Throttle.Hosting.Configuration;

/// <summary>Tells which source gave a key, and in which spelling. A section shows the spelling of an arbitrary source.</summary>
internal sealed class ConfigurationSources(IConfiguration configuration)
{
    private readonly IConfigurationProvider[] _providers = [.. RootOf(configuration)?.Providers ?? []];

    /// <summary>Returns the index of the last source with a value for the key itself; -1 if it is unknown.</summary>
    public int RankOfValue(IConfigurationSection section) => Array.FindLastIndex(_providers, provider => provider.TryGet(section.Path, out _));

    /// <summary>Returns the index of the last source with the key or one below it; -1 if it is unknown.</summary>
    public int RankOf(IConfigurationSection section) => Array.FindLastIndex(_providers, provider => SpellingIn(provider, section.Path) is not null);

    /// <summary>Returns a key and the one above it, as the first source with that key spells them.</summary>
    public (string Parent, string Key) FirstSpellingOf(IConfigurationSection section)
    {
        var parent = ConfigurationPath.GetParentPath(section.Path)!;
        var first = Array.Find(_providers, provider => SpellingIn(provider, section.Path) is not null);
        return (SpellingIn(first, parent) ?? ConfigurationPath.GetSectionKey(parent), SpellingIn(first, section.Path) ?? section.Key);
    }

    private static string? SpellingIn(IConfigurationProvider? provider, string path) => provider?.GetChildKeys([], ConfigurationPath.GetParentPath(path))
        .FirstOrDefault(key => string.Equals(key, ConfigurationPath.GetSectionKey(path), StringComparison.OrdinalIgnoreCase));

    // No public member leads from a section to its sources. Without them, the section's own spelling counts.
    private static IConfigurationRoot? RootOf(IConfiguration configuration)
    {
        if (configuration is IConfigurationRoot root)
        {
            return root;
        }

        var rootField = configuration.GetType().GetField("_root", BindingFlags.Instance | BindingFlags.NonPublic);
        return rootField?.GetValue(configuration) as IConfigurationRoot;
    }
}
