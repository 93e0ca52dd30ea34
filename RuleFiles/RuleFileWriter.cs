using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Throttle.Core.Rules;

namespace Throttle.Server.RuleFiles;

/// <summary>Writes rule files.</summary>
public static class RuleFileWriter
{
    private const int RuleIndent = 2;
    private const int FieldIndent = 4;
    private const string Safe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";

    /// <summary>
    /// Writes canonical YAML: equal rules give equal text, and <see cref="RuleFileReader.Read"/> returns equal rules. Defaults are left
    /// out. Lines end in a line feed.
    /// </summary>
    /// <param name="rules">Rules that are valid as a set. Otherwise the text cannot be read again.</param>
    public static string Write(IEnumerable<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        var text = new StringBuilder("version: 1\n");
        var items = RuleFields.ToJson(rules)["rules"]!.AsArray();
        text.Append(items.Count == 0 ? "rules: []\n" : "rules:\n");
        for (var i = 0; i < items.Count; i++)
        {
            text.Append(i == 0 ? "" : "\n");
            WriteRule(text, items[i]!.AsObject());
        }

        return text.ToString();
    }

    /// <summary>Writes the fields of one rule, without a dash and indentation. <see cref="RuleFileReader.ReadRule"/> reads them.</summary>
    public static string Write(Rule rule) => string.Concat(LinesOf(rule).Select(line => $"{line[RuleIndent..]}\n"));

    /// <summary>Returns the lines of a rule without indentation. The first line has the dash.</summary>
    internal static List<string> LinesOf(Rule rule)
    {
        var text = new StringBuilder();
        WriteRule(text, RuleFields.ToJson(rule));
        return [.. text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line[RuleIndent..])];
    }

    /// <summary>Returns the fields of a rule by name and in order, each as lines without indentation.</summary>
    internal static Dictionary<string, List<string>> FieldsOf(Rule rule)
    {
        var fields = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var (name, value) in RuleFields.ToJson(rule))
        {
            var text = new StringBuilder();
            WriteRule(text, new JsonObject { [name] = value?.DeepClone() });
            fields.Add(name, [.. text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line[FieldIndent..])]);
        }

        return fields;
    }

    /// <summary>Writes one field on each line. Conditions and plans also have separate lines. Lists, and the numbers of a limit, are on one line.</summary>
    /// <remarks>A list of thousands of networks has one on each line, so that a version control system shows its changes.</remarks>
    private static void WriteRule(StringBuilder text, JsonObject rule)
    {
        var indent = "  - ";
        foreach (var (name, value) in rule)
        {
            text.Append(indent).Append(name).Append(':');
            indent = "    ";
            if (value is JsonObject fields && (name is "match" || (fields.ContainsKey("by") && !fields.ContainsKey("algorithm"))))
            {
                WriteLines(text, fields);
                continue;
            }

            text.Append(' ');
            WriteFlow(text, value);
            text.Append('\n');
        }
    }

    private static void WriteLines(StringBuilder text, JsonObject fields, string indent = "      ")
    {
        text.Append('\n');
        foreach (var (name, value) in fields)
        {
            text.Append(indent).Append(Scalar(name)).Append(':');
            switch (value)
            {
                case JsonArray { Count: > RuleLimits.MaxPatterns } networks:
                    text.Append('\n').AppendJoin("", networks.Select(network => $"{indent}  - {Scalar(network!.GetValue<string>())}\n"));
                    break;
                case JsonObject map when map["not"] is JsonArray { Count: > RuleLimits.MaxPatterns }:
                    WriteLines(text, map, $"{indent}  ");
                    break;
                default:
                    WriteFlow(text.Append(' '), value);
                    text.Append('\n');
                    break;
            }
        }
    }

    private static void WriteFlow(StringBuilder text, JsonNode? node)
    {
        switch (node)
        {
            case JsonArray list:
                text.Append('[');
                WriteItems(text, list.Select(item => ((string?)null, item)));
                text.Append(']');
                break;
            case JsonObject map:
                text.Append("{ ");
                WriteItems(text, map.Select(field => ((string?)field.Key, field.Value)));
                text.Append(" }");
                break;
            default:
                text.Append(node!.GetValueKind() == JsonValueKind.String ? Scalar(node.GetValue<string>()) : node.ToJsonString());
                break;
        }
    }

    private static void WriteItems(StringBuilder text, IEnumerable<(string? Name, JsonNode? Value)> items)
    {
        var separator = "";
        foreach (var (name, value) in items)
        {
            text.Append(separator).Append(name is null ? "" : $"{Scalar(name)}: ");
            WriteFlow(text, value);
            separator = ", ";
        }
    }

    /// <summary>Returns the text unchanged if every reader understands it as text, and in double quotes otherwise.</summary>
    private static string Scalar(string text)
    {
        // A star needs quotes only at the start, where YAML reads it as an alias.
        var isPlain = text.Length > 0
            && (char.IsAsciiLetterOrDigit(text[0]) || text[0] is '/')
            && !text.AsSpan().ContainsAnyExcept(Safe + "*")
            && text.ToLowerInvariant() is not ("null" or "true" or "false" or "yes" or "no" or "on" or "off");
        if (isPlain)
        {
            return text;
        }

        var quoted = new StringBuilder("\"");
        foreach (var rune in text.EnumerateRunes())
        {
            AppendEscaped(quoted, rune);
        }

        return quoted.Append('"').ToString();
    }

    private static void AppendEscaped(StringBuilder quoted, Rune rune)
    {
        if (rune.Value is '"' or '\\')
        {
            quoted.Append('\\').Append((char)rune.Value);
        }
        else if (rune.Value is >= 0x20 and < 0x7F || (rune.Value >= 0xA0 && Rune.IsLetterOrDigit(rune)))
        {
            quoted.Append(rune.ToString());
        }
        else
        {
            quoted.Append(CultureInfo.InvariantCulture, $"\\U{rune.Value:X8}");
        }
    }
}
