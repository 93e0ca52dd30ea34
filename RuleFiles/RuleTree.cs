using Throttle.Core;
using Throttle.Core.Fields;
using Throttle.Core.Rules;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Throttle.Server.RuleFiles;

/// <summary>
/// Reads YAML into nodes that know their lines. Anchors and aliases are supported. Limits on the nesting and on the number of values keep
/// the work small, even for aliases of aliases.
/// </summary>
internal sealed class RuleTree
{
    /// <summary>The deepest allowed nesting in a rule file. Valid rules need at most 7 levels.</summary>
    private const int RulesDepth = 32;

    private const int MaxNodes = 8_000_000;

    // Several times as many as the largest valid rule has.
    private const int MaxUncheckedNodes = 200_000;

    private const string RulesKind = "rule file";

    // These tags only confirm the type that a value has anyway.
    private static readonly string[] Tags =
    [
        "tag:yaml.org,2002:str", "tag:yaml.org,2002:int", "tag:yaml.org,2002:float", "tag:yaml.org,2002:bool", "tag:yaml.org,2002:null",
        "tag:yaml.org,2002:map", "tag:yaml.org,2002:seq",
    ];

    private readonly IParser _parser;
    private readonly Dictionary<string, (FieldNode Node, int Size)> _anchors = new(StringComparer.Ordinal);
    private int _nodes;
    private int _uncheckedNodes;
    private int _checkedRules;

    private readonly string _text;
    private readonly string _kind;
    private readonly int _maxDepth;
    private readonly int _lines;

    private RuleTree(string text, string kind, int maxDepth)
    {
        _text = text;
        _parser = new Parser(new Scanner(new StringReader(text), skipComments: true));
        (_kind, _maxDepth) = (kind, maxDepth);
        foreach (var _ in text.AsSpan().EnumerateLines())
        {
            _lines++;
        }
    }

    /// <summary>Reads the file's only document. Returns null if the file is empty.</summary>
    /// <param name="text">The file's text.</param>
    /// <param name="kind">The kind of file, for messages.</param>
    /// <param name="maxDepth">The deepest allowed nesting.</param>
    /// <exception cref="InvalidRulesException">The text is not valid YAML, or has more than one document.</exception>
    public static FieldNode? Parse(string text, string kind = RulesKind, int maxDepth = RulesDepth) =>
        Read(new RuleTree(text, kind, maxDepth), tree => tree.ReadDocument());

    /// <summary>Reads a file of another program, which may have several documents, merge keys and any tags.</summary>
    /// <exception cref="InvalidRulesException">The text is not valid YAML.</exception>
    public static List<FieldNode> ParseAll(string text, string kind, int maxDepth) =>
        Read(new RuleTree(text, kind, maxDepth) { IsForeign = true }, tree => tree.ReadDocuments());

    private bool IsForeign { get; init; }

    private static T Read<T>(RuleTree tree, Func<RuleTree, T> read)
    {
        try
        {
            return read(tree);
        }
        catch (YamlException e)
        {
            throw tree.Explain(e);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException)
        {
            // The parser throws these exceptions for some invalid texts, without a useful message.
            throw Fault(tree.LineOf(tree._parser.Current?.End), "This is not valid YAML: the text after this line is not allowed here.");
        }
    }

    /// <summary>Returns the fault with its correct position. For a tab, the parser reports the start of the current value or of the file.</summary>
    private InvalidRulesException Explain(YamlException e)
    {
        var cause = (e.InnerException?.Message ?? e.Message).TrimEnd('.');
        if (cause.Contains("tab", StringComparison.Ordinal) && FindTab() is var (line, column))
        {
            return Fault(line, $"This is not valid YAML: the indentation contains a tab; use spaces (column {column}).");
        }

        if (UnquotedValue.Find(_text, e.Start.Index) is { } value)
        {
            cause = $"a bracket ends a value here; write '{ShownText.Of(value)}' in quotes";
        }

        return Fault(LineOf(e.Start), $"This is not valid YAML: {cause} (column {Math.Max(1, e.Start.Column)}).");
    }

    /// <summary>Returns the line of a position. The parser takes the end of some texts for one more line.</summary>
    private int LineOf(Mark? position) => (int)Math.Clamp(position?.Line ?? 1, 1, _lines);

    /// <summary>Returns the first tab in an indentation, starting at the parser's position, or null.</summary>
    private (int Line, int Column)? FindTab()
    {
        var lines = _text.Split('\n');
        for (var i = (int)Math.Max(1, _parser.Current?.End.Line ?? 1) - 1; i < lines.Length; i++)
        {
            var indent = lines[i].AsSpan(0, lines[i].Length - lines[i].AsSpan().TrimStart(" \t").Length);
            if (indent.IndexOf('\t') is >= 0 and var tab)
            {
                return (i + 1, tab + 1);
            }
        }

        return null;
    }

    private static InvalidRulesException Fault(long line, string message) => new([new RuleFault("", message, (int)line)]);

    private FieldNode? ReadDocument()
    {
        _parser.Consume<StreamStart>();
        if (_parser.Accept<StreamEnd>(out _))
        {
            return null;
        }

        _parser.Consume<DocumentStart>();
        var (node, _) = ReadNode(1);
        _parser.Consume<DocumentEnd>();
        return _parser.Accept<StreamEnd>(out var end)
            ? node
            : throw Fault(LineOf(_parser.Current?.Start ?? end?.Start), $"A second document starts here; a {_kind} can have only one.");
    }

    private List<FieldNode> ReadDocuments()
    {
        var documents = new List<FieldNode>();
        _parser.Consume<StreamStart>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            documents.Add(ReadNode(1).Node);
            _parser.Consume<DocumentEnd>();
        }

        return documents;
    }

    /// <summary>Replaces merge keys by the entries that they stand for. A mapping's own entries win, and then those of earlier sources.</summary>
    private static List<(FieldScalar, FieldNode)> Merge(List<(FieldScalar Name, FieldNode Value)> entries)
    {
        var byKind = entries.ToLookup(entry => entry.Name is { IsPlain: true, Text: "<<" });
        var merged = byKind[true]
            .SelectMany(entry => entry.Value is FieldList list ? list.Items : [entry.Value])
            .SelectMany(source => (source as FieldMap ?? throw Fault(source.Line, $"A merge key (<<) needs mappings, not {source.Kind}.")).Entries);
        return [.. byKind[false], .. merged.ExceptBy(byKind[false].Select(entry => entry.Name.Text), entry => entry.Name.Text, StringComparer.Ordinal)];
    }

    private (FieldNode Node, int Size) ReadNode(int depth, bool isRules = false)
    {
        var parsed = _parser.Consume<ParsingEvent>();
        var line = LineOf(parsed.Start);
        if (depth > _maxDepth)
        {
            throw Fault(line, $"The nesting is deeper than {_maxDepth}, which is the limit for a {_kind}.");
        }

        if (!IsForeign && parsed is NodeEvent { Tag: { IsEmpty: false, IsNonSpecific: false } tag } && !Tags.Contains(tag.Value, StringComparer.Ordinal))
        {
            throw Fault(line, $"'{ShownText.Of(tag.Value)}' is a tag, and tags are not supported; use quotes for a text that begins with !.");
        }

        var read = parsed switch
        {
            AnchorAlias alias => Follow(alias, line),
            Scalar scalar => (new FieldScalar(scalar.Value, scalar.IsPlainImplicit && scalar.Style == ScalarStyle.Plain, line), 1),
            SequenceStart => ReadList(line, depth, isRules),
            MappingStart => ReadMap(line, depth),
            _ => throw Fault(line, "A value is expected here."),
        };
        Count(parsed is AnchorAlias ? read.Item2 : 1, line);
        if (parsed is NodeEvent { Anchor.IsEmpty: false } node)
        {
            _anchors[node.Anchor.Value] = read;
        }

        return read;
    }

    private (FieldNode Node, int Size) Follow(AnchorAlias alias, int line) =>
        _anchors.TryGetValue(alias.Value.Value, out var target)
            ? target
            : throw Fault(line, $"The alias *{alias.Value.Value} has no anchor before it.");

    private (FieldNode Node, int Size) ReadList(int line, int depth, bool isRules)
    {
        var items = new List<FieldNode>();
        var size = 1;
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            var (item, itemSize) = ReadNode(depth + 1);
            items.Add(item);
            size += itemSize;
            if (isRules)
            {
                CheckEarly(items, line);
            }
        }

        return (new FieldList(items, line), size);
    }

    private (FieldNode Node, int Size) ReadMap(int line, int depth)
    {
        var entries = new List<(FieldScalar, FieldNode)>();
        var size = 1;
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var (name, nameSize) = ReadNode(depth + 1);
            var (value, valueSize) = ReadNode(depth + 1, depth == 1 && _kind == RulesKind && name is FieldScalar { Text: "rules" });
            if (!IsForeign && name is FieldScalar { IsPlain: true, Text: "<<" })
            {
                throw Fault(name.Line, "Merge keys (<<) are not supported; write all fields, or use an alias for the whole value.");
            }

            entries.Add((name as FieldScalar ?? throw Fault(name.Line, $"A name is expected here, not {name.Kind}."), value));
            size += nameSize + valueSize;
        }

        return (new FieldMap(IsForeign ? Merge(entries) : entries, line), size);
    }

    /// <summary>
    /// Stops a large file at a faulty or surplus rule, because a tree takes fifty times the memory of its text. A small file is read to
    /// its end, so that all of its faults are reported together.
    /// </summary>
    private void CheckEarly(List<FieldNode> rules, int line)
    {
        const int smallFileNodes = 20_000;
        _uncheckedNodes = 0;
        if (rules.Count > RuleLimits.MaxRules)
        {
            throw new InvalidRulesException([new RuleFault("rules", $"There are more than {RuleLimits.MaxRules} rules; use at most {RuleLimits.MaxRules}.", line)]);
        }

        while (_nodes > smallFileNodes && _checkedRules < rules.Count)
        {
            var (faults, path, rule) = (new FieldFaults(), $"rules[{_checkedRules}]", rules[_checkedRules++]);
            faults.Place(path, rule.Line);
            RuleFields.Read(rule, path, faults);
            if (faults.All.Any())
            {
                throw new InvalidRulesException([.. faults.All.Select(fault => new RuleFault(fault.Path, fault.Message, fault.Line))]);
            }
        }
    }

    /// <summary>Counts nodes as if every alias were replaced by its value, because the work grows with this number.</summary>
    private void Count(int nodes, int line)
    {
        if (nodes > MaxNodes - _nodes)
        {
            throw Fault(line, $"The file has more than {MaxNodes} values, including those that aliases repeat; use fewer.");
        }

        if (_kind == RulesKind && ++_uncheckedNodes > MaxUncheckedNodes)
        {
            throw Fault(line, $"A rule or a field has more than {MaxUncheckedNodes} values; use fewer.");
        }

        _nodes += nodes;
    }
}
