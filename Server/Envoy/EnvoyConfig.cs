using System.Globalization;
using System.Text;
using Throttle.Core.Rules;

namespace Throttle.Server.Envoy;

/// <summary>A compiled configuration of Envoy's ratelimit service. Immutable, and safe for concurrent use.</summary>
public sealed class EnvoyConfig
{
    /// <summary>The most entries of a descriptor, both in a request and in a file.</summary>
    internal const int MaxEntries = 32;

    private readonly Dictionary<string, EnvoyNodes> _domains;

    internal EnvoyConfig(IEnumerable<KeyValuePair<string, EnvoyNodes>> domains, IReadOnlyList<EnvoyFault> warnings)
    {
        Warnings = warnings;
        Domains = [.. domains];
        _domains = Domains.ToDictionary(StringComparer.Ordinal);
        LimitCount = Domains.Sum(domain => Count(domain.Value));
    }

    /// <summary>The number of domains.</summary>
    public int DomainCount => Domains.Count;

    /// <summary>The number of limits, including unlimited ones.</summary>
    public int LimitCount { get; }

    /// <summary>The parts of the files that have no effect. Envoy's service ignores them in silence.</summary>
    public IReadOnlyList<EnvoyFault> Warnings { get; }

    /// <summary>All domains, in the order of the files.</summary>
    internal IReadOnlyList<KeyValuePair<string, EnvoyNodes>> Domains { get; }

    /// <summary>Reads the files of a configuration and combines them.</summary>
    /// <param name="files">The files, in order.</param>
    /// <param name="mergesDomains">Whether several files may configure one domain. Their descriptors are then merged.</param>
    /// <exception cref="EnvoyConfigException">The configuration has faults. The exception lists every fault of every file.</exception>
    public static EnvoyConfig Read(IReadOnlyList<EnvoyFile> files, bool mergesDomains = false)
    {
        ArgumentNullException.ThrowIfNull(files);
        return EnvoyConfigReader.Read(files, mergesDomains);
    }

    /// <summary>Reads a configuration once, without watching it for changes.</summary>
    /// <param name="path">A file, or a folder with <c>*.yaml</c> and <c>*.yml</c> files.</param>
    /// <param name="mergesDomains">Whether several files may configure one domain.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="EnvoyConfigException">The configuration has faults. The exception lists every fault of every file.</exception>
    /// <exception cref="IOException">The configuration cannot be read.</exception>
    public static async Task<EnvoyConfig> LoadAsync(string path, bool mergesDomains = false, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        var content = await EnvoyConfigContent.ReadAsync(Path.GetFullPath(path), cancellationToken, isFirst: true).ConfigureAwait(false);
        return content.Parse(mergesDomains);
    }

    /// <summary>Returns one line for each limit, in the order of the files and in the form of Envoy's <c>/rlconfig</c>.</summary>
    public string Dump()
    {
        var text = new StringBuilder();
        foreach (var (_, nodes) in Domains)
        {
            Dump(text, nodes);
        }

        return text.ToString();
    }

    /// <summary>Whether the configuration contains this domain.</summary>
    internal bool HasDomain(string domain) => _domains.ContainsKey(domain);

    /// <summary>Returns the limit that applies to a descriptor, or null for none.</summary>
    internal EnvoyMatch? Match(string domain, EnvoyDescriptor descriptor)
    {
        if (!_domains.TryGetValue(domain, out var nodes))
        {
            return null;
        }

        var entries = descriptor.Normalize();
        var path = new EnvoyPath(domain, entries);
        if (descriptor.Limit is { } carried)
        {
            return path.MatchOf(carried);
        }

        EnvoyNode? node = null;
        var whole = entries.AsSpan().SequenceEqual(descriptor.Entries) ? entries : descriptor.NormalizeWhole();
        for (var i = 0; i < entries.Length; i++)
        {
            if (entries[i] != whole[i] && nodes.Find(whole[i], out _) is { NamesSpelling: true })
            {
                entries[i] = whole[i];
            }

            // A limit applies only to descriptors with as many entries as its depth.
            node = nodes.Find(entries[i], out var isWildcard);
            if (node is null)
            {
                return null;
            }

            path.Add(node, isWildcard);
            nodes = node.Children;
        }

        return node?.Limit is { } limit ? path.MatchOf(limit) : null;
    }

    /// <summary>Returns the other spellings of a descriptor's normal entries that may have a limit; null if there are none.</summary>
    internal List<EnvoyEntry[]>? SpellingsOf(string domain, EnvoyDescriptor descriptor, OtherSpellings spellings)
    {
        var hasSpellings = spellings != OtherSpellings.None && Array.Exists(descriptor.Entries, EnvoySpellings.Has);
        if (!hasSpellings || descriptor.Limit is not null || !_domains.TryGetValue(domain, out var nodes))
        {
            return null;
        }

        return EnvoySpellings.Of(nodes, descriptor.Normalize(), spellings);
    }

    private static void Dump(StringBuilder text, EnvoyNodes nodes)
    {
        foreach (var node in nodes.All)
        {
            if (node.Limit is { } limit)
            {
                var unit = limit.IsUnlimited ? "UNKNOWN" : EnvoyUnits.NameOf(limit.Unit);
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"{node.FullName}: unit={unit} requests_per_unit={limit.RequestsPerUnit}, shadow_mode: {Word(limit.IsShadow)}, quota_mode: {Word(limit.IsQuota)}\n");
            }

            Dump(text, node.Children);
        }
    }

    private static string Word(bool flag) => flag ? "true" : "false";

    private static int Count(EnvoyNodes nodes) => nodes.All.Sum(node => (node.Limit is null ? 0 : 1) + Count(node.Children));
}
