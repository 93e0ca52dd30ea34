using System.Globalization;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Server.Envoy;

/// <summary>
/// Converts a configuration of Envoy's ratelimit service to rules. A request to these rules has the entries of one descriptor as its
/// attributes, the domain as the attribute <c>domain</c>, and the hits as its cost.
/// </summary>
/// <remarks>
/// Envoy applies the most specific descriptor. Throttle applies every matching rule. A rule therefore excludes the descriptors of the
/// configuration for which Envoy picks another limit, or none.
/// </remarks>
public sealed class EnvoyImport
{
    private const int MaxIdStem = RuleLimits.MaxIdLength - 8;

    private readonly List<Rule> _rules = [];
    private readonly List<EnvoyNote> _notes = [];
    private readonly HashSet<string> _ids;
    private readonly List<EnvoyNode[]> _paths;
    private readonly string _domain;
    private readonly EnvoyNodes _nodes;

    private EnvoyImport(string domain, EnvoyNodes nodes, HashSet<string> ids)
    {
        (_domain, _nodes, _ids) = (domain, nodes, ids);
        _paths = [.. PathsOf(nodes, [])];
    }

    /// <summary>Converts the limits that rules can express, and lists the others with the reason.</summary>
    public static EnvoyImportResult Convert(EnvoyConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var ids = new HashSet<string>(StringComparer.Ordinal);
        var imports = new List<EnvoyImport>();
        foreach (var (domain, nodes) in config.Domains)
        {
            var import = new EnvoyImport(domain, nodes, ids);
            import.ConvertAll();
            imports.Add(import);
        }

        return new(
            [.. imports.SelectMany(import => import._rules)],
            [.. imports.SelectMany(import => import._notes)],
            imports.Sum(import => import._paths.Count(path => path[^1].Limit is { IsUnlimited: true })));
    }

    /// <summary>Returns each path from the top to a descriptor.</summary>
    private static IEnumerable<EnvoyNode[]> PathsOf(EnvoyNodes nodes, EnvoyNode[] above)
    {
        foreach (var node in nodes.All)
        {
            EnvoyNode[] path = [.. above, node];
            yield return path;
            foreach (var below in PathsOf(node.Children, path))
            {
                yield return below;
            }
        }
    }

    private void ConvertAll()
    {
        List<string>[] shapes =
        [
            .. _paths.Select(path => EnvoyDescriptor.NamesOf(path.Select(node => node.Key))).DistinctBy(names => BucketKey.Of([.. names]), StringComparer.Ordinal).OrderBy(names => names.Count),
        ];
        foreach (var path in _paths.Where(path => path[^1].Limit is { IsUnlimited: false }))
        {
            var node = path[^1];
            if (Array.Find(path, step => step.SpansKey) is { } spanning)
            {
                _notes.Add(new(node.Place, node.FullName, true, $"the key '{spanning.Key}' contains a star, but the name of an attribute cannot contain wildcards"));
                continue;
            }

            var conditions = new EnvoyConditions(_domain, _nodes, shapes, path);
            var rules = RulesOf(node.FullName, node.Limit!, conditions);
            if (RuleValidator.Validate(rules) is [var fault, ..])
            {
                _notes.Add(new(node.Place, node.FullName, true, fault.Message.TrimEnd('.')));
                continue;
            }

            _rules.AddRange(rules);
            _notes.AddRange(conditions.Differences.Select(reason => new EnvoyNote(node.Place, node.FullName, false, reason)));
            Compare(node, node.Limit!);
        }
    }

    /// <summary>Returns the rule of a limit, and the rules that switch it off for exceptions.</summary>
    private Rule[] RulesOf(string name, EnvoyLimit limit, EnvoyConditions conditions)
    {
        var rule = new Rule
        {
            Id = NewId(name),
            Match = [.. conditions.Match],
            Key = [.. conditions.Key],
            Limit = (LimiterSpec?)limit.Spec ?? new BlockSpec(),
            Mode = limit.IsShadow ? RuleMode.Shadow : RuleMode.Enforce,
        };
        return
        [
            rule,
            .. conditions.Exceptions.Select(exception => rule with
            {
                Id = NewId($"{name} exception"),
                Match = [.. rule.Match.Where(condition => condition.Attribute != exception.Attribute), exception],
                Limit = new UnlimitedSpec(),
                InsteadOf = [rule.Id],
            }),
        ];
    }

    /// <summary>Notes the differences between a rule and its limit.</summary>
    private void Compare(EnvoyNode node, EnvoyLimit limit)
    {
        void Differs(string reason) => _notes.Add(new EnvoyNote(node.Place, node.FullName, false, reason));
        if (limit.Replaces.Count > 0)
        {
            Differs($"replaces has no counterpart: {string.Join(", ", limit.Replaces.Select(name => $"'{name}'"))} {(limit.Replaces.Count == 1 ? "still applies" : "still apply")}");
        }

        if (limit.IsQuota)
        {
            Differs("quota_mode has no counterpart: the rule refuses requests even if other quotas have room");
        }

        if (limit.HasDetailedMetric || node.HasValueInMetric)
        {
            Differs("the metrics distinguish rules, but not values");
        }

        if (node.Metadata is not null)
        {
            Differs("metadata has no counterpart");
        }
    }

    /// <summary>Creates a unique id from the name, in lower case and with the characters that ids allow.</summary>
    private string NewId(string name)
    {
        var words = string.Concat(name.ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-'))
            .Split('-', StringSplitOptions.RemoveEmptyEntries);
        var stem = string.Join('-', words);
        stem = stem.Length == 0 ? "envoy" : stem.Length > MaxIdStem ? stem[..MaxIdStem].TrimEnd('-') : stem;
        var id = stem;
        for (var n = 2; !_ids.Add(id); n++)
        {
            id = string.Create(CultureInfo.InvariantCulture, $"{stem}-{n}");
        }

        return id;
    }
}
