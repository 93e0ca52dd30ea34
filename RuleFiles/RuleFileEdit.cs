using System.Text.Json;
using System.Text.Json.Nodes;
using Throttle.Core.Rules;
using YamlDotNet.Core;

namespace Throttle.Server.RuleFiles;

/// <summary>
/// Replaces rules in the text of a rule file, and keeps the rest of the text. Unchanged rules keep their lines and comments. A changed rule
/// keeps its unchanged fields. Text above a rule, and the beginning and end of the file, also stay.
/// </summary>
/// <remarks>
/// The edit works on lines, and only if each rule begins with a dash on a separate line. The result is read again and compared with the
/// rules. If they differ, for example because an anchor was lost, there is no result.
/// </remarks>
internal sealed class RuleFileEdit
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    private readonly List<string> _lines;
    private readonly RuleBlocks _blocks;
    private readonly Dictionary<string, (Rule Rule, RuleBlock Block)> _old;

    private RuleFileEdit(List<string> lines, RuleBlocks blocks, IReadOnlyList<Rule> oldRules, IReadOnlyList<Rule> rules)
    {
        _lines = lines;
        _blocks = blocks;

        // A renamed rule keeps its lines and comments, so they are filed under its new id.
        var (oldIds, ids) = (oldRules.Select(rule => rule.Id).ToHashSet(StringComparer.Ordinal), rules.Select(rule => rule.Id).ToHashSet(StringComparer.Ordinal));
        var added = rules.Where(rule => !oldIds.Contains(rule.Id)).ToDictionary(rule => rule.BucketsId, rule => rule.Id, StringComparer.Ordinal);
        _old = oldRules.Zip(blocks.Items).ToDictionary(pair => NewIdOf(pair.First), pair => (pair.First, pair.Second), StringComparer.Ordinal);

        string NewIdOf(Rule old) => ids.Contains(old.Id) ? old.Id : added.GetValueOrDefault(old.BucketsId, old.Id);
    }

    /// <summary>
    /// Returns the new text. Returns null if the old text cannot be kept, because it has faults or its rules are not on separate lines.
    /// </summary>
    /// <param name="text">The file's text.</param>
    /// <param name="rules">The new rules, valid as a set.</param>
    public static string? Apply(string text, IReadOnlyList<Rule> rules)
    {
        try
        {
            var plain = RuleFileReader.Plain(text);
            var made = IsJson(plain) ? $"{RuleFields.ToJson(rules).ToJsonString(Indented)}\n" : ApplyToYaml(plain, rules);
            return made is not null && RuleFileReader.Read(made).SequenceEqual(rules)
                ? string.Concat(text.AsSpan(0, text.Length - plain.Length), made)
                : null;
        }
        catch (Exception e) when (e is InvalidRulesException or YamlException)
        {
            return null;
        }
    }

    /// <summary>Whether a text has comments, which are lost if the whole file is written again. Also true if this cannot be determined.</summary>
    public static bool HasComments(string text)
    {
        try
        {
            // The scanner never ends for some invalid texts.
            var plain = RuleFileReader.Plain(text);
            RuleTree.Parse(plain);
            return RuleComments.Of(plain).Count > 0;
        }
        catch (Exception e) when (e is InvalidRulesException or YamlException)
        {
            return true;
        }
    }

    private static bool IsJson(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return document.RootElement.ValueKind == JsonValueKind.Object;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static string? ApplyToYaml(string text, IReadOnlyList<Rule> rules)
    {
        var newLine = text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
        var unix = text.Replace("\r\n", "\n", StringComparison.Ordinal);
        if (unix.AsSpan().ContainsAny("\r\u0085\u2028\u2029"))
        {
            // YAML also treats these characters as line ends, so its line numbers would differ from those used here.
            return null;
        }

        var oldRules = RuleFileReader.Read(unix);
        var lines = unix.Split('\n').ToList();
        if (lines[^1].Length == 0)
        {
            lines.RemoveAt(lines.Count - 1);
        }

        return RuleBlocks.Find(unix, lines) is { } blocks
            ? string.Concat(new RuleFileEdit(lines, blocks, oldRules, rules).Make(rules).Select(line => line + newLine))
            : null;
    }

    private List<string> Make(IReadOnlyList<Rule> rules)
    {
        var made = _lines[.._blocks.HeadEnd];
        if (_blocks.Items.Count == 0 || rules.Count == 0)
        {
            var list = RuleBlocks.EmptyList.Replace(made[_blocks.ListLine], "rules:$1");
            made[_blocks.ListLine] = rules.Count > 0 ? list : $"rules: []{list["rules:".Length..]}";
        }

        // Text above a removed rule, separated by a blank line, does not belong to the rule and is kept.
        var pending = new List<string>();
        var kept = rules.Select(rule => rule.Id).ToHashSet(StringComparer.Ordinal);
        var detached = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var (id, (_, block)) in _old.OrderBy(entry => entry.Value.Block.Start))
        {
            var isApart = pending.Count > 0 && string.IsNullOrWhiteSpace(pending[^1]);
            pending.AddRange(_lines[block.Start..block.AttachedStart].SkipWhile(line => isApart && string.IsNullOrWhiteSpace(line)));
            if (kept.Contains(id))
            {
                detached[id] = pending;
            }

            pending = kept.Contains(id) || pending.TrueForAll(string.IsNullOrWhiteSpace) ? [] : pending;
        }

        foreach (var rule in rules)
        {
            AddRule(made, rule, detached);
        }

        made.AddRange(pending);
        made.AddRange(_lines[_blocks.TailStart..]);
        return made;
    }

    private void AddRule(List<string> made, Rule rule, Dictionary<string, List<string>> detached)
    {
        if (!_old.TryGetValue(rule.Id, out var old))
        {
            if (made.Count > _blocks.HeadEnd && made[^1].Trim().Length > 0)
            {
                made.Add("");
            }

            made.AddRange(Indent(RuleFileWriter.LinesOf(rule), _blocks.DashColumn));
            return;
        }

        var above = detached[rule.Id];
        made.AddRange(made.Count == _blocks.HeadEnd && above.TrueForAll(string.IsNullOrWhiteSpace) && old.Block != _blocks.Items[0] ? [] : above);
        if (rule.Equals(old.Rule))
        {
            made.AddRange(_lines[old.Block.AttachedStart..old.Block.End]);
            return;
        }

        made.AddRange(_lines[old.Block.AttachedStart..old.Block.DashLine]);
        made.AddRange(ChangeRule(old.Rule, rule, old.Block));
    }

    /// <summary>Returns the lines of a changed rule. Unchanged fields keep their lines, and changed fields keep their comments.</summary>
    private IEnumerable<string> ChangeRule(Rule oldRule, Rule rule, RuleBlock block)
    {
        if (block.Fields.Count == 0)
        {
            var comments = _blocks.Comments.Where(c => c.Line >= block.DashLine && c.Line < block.End).Select(c => c.Text);
            return Indent([.. comments, .. RuleFileWriter.LinesOf(rule)], _blocks.DashColumn);
        }

        var before = RuleFields.ToJson(oldRule);
        var after = RuleFields.ToJson(rule);
        var fields = RuleFileWriter.FieldsOf(rule);
        var made = new List<string>();
        foreach (var field in block.Fields)
        {
            var isSame = JsonNode.DeepEquals(before[field.Name], after[field.Name]) && after.ContainsKey(field.Name);
            made.AddRange(isSame
                ? _lines[field.Start..field.End].Select((line, i) => field.Start + i == block.DashLine ? Blank(line, block.KeyColumn) : line)
                : ChangeField(field, fields.GetValueOrDefault(field.Name, []), block.KeyColumn));
        }

        foreach (var (name, lines) in fields.Where(field => block.Fields.TrueForAll(old => !string.Equals(old.Name, field.Key, StringComparison.Ordinal))))
        {
            made.AddRange(Indent(lines, block.KeyColumn));
        }

        return Dash(made, block.KeyColumn);
    }

    private IEnumerable<string> ChangeField(RuleBlockField field, List<string> lines, int column)
    {
        var comments = _blocks.Comments.Where(comment => comment.Line >= field.Start && comment.Line < field.End).ToList();
        var beside = lines.Count == 1 ? comments.Find(comment => comment.IsBeside && comment.Line == field.NameLine) : null;
        var value = beside is null ? lines : [$"{lines[0]} {beside.Text}"];
        return Indent([.. comments.Where(comment => comment != beside).Select(comment => comment.Text), .. value], column);
    }

    /// <summary>Adds the dash to the first line that is not a comment.</summary>
    private IEnumerable<string> Dash(List<string> lines, int column)
    {
        var isFirst = true;
        foreach (var line in lines)
        {
            var isField = line.TrimStart() is { Length: > 0 } text && text[0] != '#';
            yield return isFirst && isField ? $"{new string(' ', _blocks.DashColumn)}-{new string(' ', column - _blocks.DashColumn - 1)}{line[column..]}" : line;
            isFirst &= !isField;
        }
    }

    private static string Blank(string line, int column) => new string(' ', column) + line[column..];

    private static IEnumerable<string> Indent(IEnumerable<string> lines, int column) =>
        lines.Select(line => line.Length == 0 ? line : new string(' ', column) + line);
}
