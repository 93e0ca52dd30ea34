using System.Globalization;
using Microsoft.Extensions.Configuration;
using Throttle.Core.Fields;

namespace Throttle.Hosting.Configuration;

/// <summary>Converts sections to the nodes from which rules are read.</summary>
internal sealed class ConfigurationNodes(ConfigurationSources sources)
{
    // The attributes of the middleware and the hub filter.
    private static readonly string[] BuiltInAttributes = ["ip", "method", "path", "host", "route", "user", "hub", "hub-method", "connection"];

    public FieldNode RuleOf(IConfigurationSection section) => NodeOf(section, "", mayBeList: false);

    /// <summary>Converts the value of a field. The field is empty for a value under a name that the user chose.</summary>
    private FieldNode NodeOf(IConfigurationSection section, string field, bool mayBeList = true)
    {
        var children = section.GetChildren().ToList();
        if (children.Count == 0 || (section.Value is { Length: > 0 } && sources.RankOfValue(section) > children.Max(sources.RankOf)))
        {
            // JSON's true and false arrive as True and False.
            var text = section.Value is "True" or "False" ? section.Value.ToLowerInvariant() : FieldSpelling.ValueOf(field, section.Value ?? "");
            return new FieldScalar(field == "key" ? KeyPartOf(section, text) : text, IsPlain: section.Value is null, 0);
        }

        if (mayBeList && children.Index().All(child => child.Item.Key == child.Index.ToString(CultureInfo.InvariantCulture)))
        {
            return new FieldList([.. children.Select(child => NodeOf(child, field))], 0);
        }

        var hasPlans = field == "limit" && section["by"] is not null && section["algorithm"] is null;
        var entries = hasPlans || field is "match" or "weights"
            ? children.Select(child => (Name: ChosenNameOf(child, field), Node: NodeOf(child, "")))
            : children.GroupBy(child => FieldSpelling.NameOf(child.Key), StringComparer.Ordinal)
                .SelectMany(same => Latest([.. same]), (same, child) => (Name: same.Key, Node: NodeOf(child, same.Key)));
        return new FieldMap([.. entries.Select(entry => (new FieldScalar(entry.Name, IsPlain: true, 0), entry.Node))], 0);
    }

    /// <summary>Drops the capitals of a built-in attribute if they are only the style of their source, as in <c>"Key": ["Ip"]</c>.</summary>
    private string KeyPartOf(IConfigurationSection section, string text)
    {
        var ((parent, name), attribute) = (sources.FirstSpellingOf(section), text.Split('/', '|')[0]);
        return parent != "key" && name != "key" && BuiltInAttributes.Contains(attribute, StringComparer.OrdinalIgnoreCase)
            ? attribute.ToLowerInvariant() + text[attribute.Length..]
            : text;
    }

    /// <summary>Lets <c>ON_ERROR</c> of a later source replace <c>on-error</c>. Two spellings in one source stay, and are a fault.</summary>
    private IEnumerable<IConfigurationSection> Latest(IConfigurationSection[] spellings) =>
        spellings.Length == 1 ? spellings : spellings.GroupBy(sources.RankOf).MaxBy(source => source.Key)!;

    /// <summary>
    /// Returns the name of an attribute, a plan or a member. Requests must bring it in the same case, so an override must not change it. Capitals
    /// that are only the style of their source are dropped: <c>MATCH__TENANT</c>, <c>Match:Path</c>.
    /// </summary>
    private string ChosenNameOf(IConfigurationSection section, string field)
    {
        var (parent, name) = sources.FirstSpellingOf(section);
        var lower = name.ToLowerInvariant();
        var isStyle = !(parent + name).Any(char.IsLower)
            || (field == "match" && parent != field && BuiltInAttributes.Contains(lower, StringComparer.Ordinal))
            || (field == "limit" && lower is "by" or "default");
        return isStyle ? lower : name;
    }
}
