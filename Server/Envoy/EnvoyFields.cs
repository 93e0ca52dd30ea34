using System.Collections.Frozen;
using System.Globalization;
using Throttle.Core;
using Throttle.Core.Fields;

namespace Throttle.Server.Envoy;

/// <summary>
/// Reads the fields of one mapping in a configuration. A faulty field is reported, in the words of Envoy's service if possible, and then
/// treated as missing.
/// </summary>
internal sealed class EnvoyFields
{
    // Envoy Gateway gives each document a name.
    public static readonly FrozenSet<string> OfRoot = Names("domain", "descriptors", "name");

    public static readonly FrozenSet<string> OfDescriptor = Names(
        "key", "value", "rate_limit", "descriptors", "shadow_mode", "quota_mode", "detailed_metric", "value_to_metric", "share_threshold", "metadata");

    public static readonly FrozenSet<string> OfLimit = Names("unit", "requests_per_unit", "unlimited", "name", "replaces");

    public static readonly FrozenSet<string> OfReplaces = Names("name");

    private static readonly FrozenSet<string> Known = Names([.. OfRoot, .. OfDescriptor, .. OfLimit]);

    private readonly Dictionary<string, FieldNode> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _lines = new(StringComparer.Ordinal);
    private readonly List<EnvoyFault> _faults;
    private readonly List<EnvoyFault> _warnings;

    /// <param name="map">The mapping.</param>
    /// <param name="file">The file's name.</param>
    /// <param name="what">The name of the mapping in messages.</param>
    /// <param name="known">The allowed names.</param>
    /// <param name="faults">Receives the faults.</param>
    /// <param name="warnings">Receives the fields without effect.</param>
    public EnvoyFields(FieldMap map, string file, string what, FrozenSet<string> known, List<EnvoyFault> faults, List<EnvoyFault> warnings)
    {
        (File, Line, _faults, _warnings) = (file, map.Line, faults, warnings);
        foreach (var (name, value) in map.Entries)
        {
            Check(name, what, known);
            if (_lines.TryGetValue(name.Text, out var earlier))
            {
                Warn(earlier, $"key '{ShownText.Of(name.Text)}' has no effect, because line {name.Line} repeats it");
            }

            (_values[name.Text], _lines[name.Text]) = (value, name.Line);
        }
    }

    public string File { get; }

    /// <summary>The line the mapping starts on.</summary>
    public int Line { get; }

    /// <summary>Reads a boolean of YAML 1.1. Returns null for any other text.</summary>
    public static bool? FlagOf(string text) => text switch
    {
        "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "on" or "On" or "ON" => true,
        "false" or "False" or "FALSE" or "no" or "No" or "NO" or "off" or "Off" or "OFF" => false,
        _ => null,
    };

    /// <summary>Adds a fault at the line of a field, or at the line of the mapping if the field is missing.</summary>
    public void Fault(string name, string message) => Add(_lines.GetValueOrDefault(name, Line), message);

    /// <summary>Returns the value of a field; null if it is missing or empty.</summary>
    public FieldNode? Find(string name) =>
        _values.TryGetValue(name, out var node) && node is not FieldScalar { IsNull: true } ? node : null;

    /// <summary>Returns the text of a field; empty if it is missing.</summary>
    public string Text(string name)
    {
        if (Find(name) is not { } node)
        {
            return "";
        }

        if (node is FieldScalar scalar)
        {
            return scalar.Text;
        }

        NotOf(name, node, "a single value");
        return "";
    }

    public bool Flag(string name)
    {
        var text = Text(name);
        if (text.Length == 0)
        {
            return false;
        }

        if (FlagOf(text switch { "y" or "Y" => "yes", "n" or "N" => "no", _ => text }) is { } flag)
        {
            return flag;
        }

        Fault(name, $"error loading config file: {name} is '{ShownText.Of(text)}'; use true or false");
        return false;
    }

    /// <summary>Returns a whole number of up to 32 bits; 0 if it is missing.</summary>
    public uint Count(string name)
    {
        var text = Text(name);
        if (text.Length == 0)
        {
            return 0;
        }

        if ((WholeNumbers.TryParse(text, out var whole) && whole <= uint.MaxValue ? (uint)whole : CountOf(text)) is { } count)
        {
            return count;
        }

        Fault(name, $"error loading config file: {name} is '{ShownText.Of(text)}'; use a whole number, 0 to {uint.MaxValue}");
        return 0;
    }

    public FieldMap? Map(string name)
    {
        var node = Find(name);
        if (node is not (null or FieldMap))
        {
            NotOf(name, node, "a mapping");
        }

        return node as FieldMap;
    }

    /// <summary>Returns the mappings of a list; none if the list is missing.</summary>
    public IEnumerable<FieldMap> Maps(string name)
    {
        var node = Find(name);
        if (node is not (null or FieldList))
        {
            NotOf(name, node, "a list of mappings");
        }

        return node is FieldList list ? list.Items.Select(MapOf).OfType<FieldMap>() : [];
    }

    private static FrozenSet<string> Names(params string[] names) => names.ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Reads an integer of YAML, such as <c>1_000</c>, <c>+5</c> or <c>0x10</c>. Returns null for any other text.</summary>
    private static uint? CountOf(string text)
    {
        var (radix, digits) = (text[0] == '+' ? text[1..] : text).Replace("_", "", StringComparison.Ordinal).ToLowerInvariant() switch
        {
            ['0', 'x', .. var rest] => (16, rest),
            ['0', 'o', .. var rest] => (8, rest),
            ['0', 'b', .. var rest] => (2, rest),
            var all => (10, all),
        };
        var count = 0L;
        foreach (var digit in digits)
        {
            var value = "0123456789abcdef".AsSpan(0, radix).IndexOf(digit);
            count = (count * radix) + value;
            if (value < 0 || count > uint.MaxValue)
            {
                return null;
            }
        }

        return digits.Length == 0 ? null : (uint)count;
    }

    private FieldMap? MapOf(FieldNode item)
    {
        if (item is not FieldMap map)
        {
            var shown = item is FieldScalar scalar ? ShownText.Of(scalar.Text) : item.Kind;
            Add(item.Line, $"config error, yaml file contains list of type other than map: {shown}");
            return null;
        }

        return map;
    }

    /// <remarks>Envoy's service silently accepts a known name in a place where it has no effect. This reader warns.</remarks>
    private void Check(FieldScalar name, string what, FrozenSet<string> known)
    {
        if (known.Contains(name.Text))
        {
            return;
        }

        if (Known.Contains(name.Text))
        {
            Warn(name.Line, $"key '{name.Text}' has no effect in {what}; use {string.Join(", ", known.Order(StringComparer.Ordinal))}");
            return;
        }

        var isText = !name.IsPlain || !(name.IsNull || FlagOf(name.Text) is not null
            || double.TryParse(name.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out _));
        Add(
            name.Line,
            !isText ? $"config error, key is not of type string: {ShownText.Of(name.Text)}"
            : $"config error, unknown key '{ShownText.Of(name.Text)}'");
    }

    private void Warn(int line, string message) => _warnings.Add(new(new(File, line), message));

    private void NotOf(string name, FieldNode node, string wanted) =>
        Fault(name, $"error loading config file: {name} is {node.Kind}; use {wanted}");

    private void Add(int line, string message) => _faults.Add(new EnvoyFault(new EnvoyPlace(File, line), message));
}
