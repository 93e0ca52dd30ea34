using System.Buffers;
using System.Text.Json;
using Throttle.Core.Text;

namespace Throttle.Server.Replay;

/// <summary>The header of a CSV or W3C log, which turns each row into a JSON object.</summary>
/// <remarks>Rows are sorted before they are replayed, and a W3C log can change its columns at any line. So each row must carry its names.</remarks>
internal sealed class LogTable
{
    private const string Separators = ",;\t|";

    private readonly List<string> _names;
    private readonly char _separator;
    private readonly CellReader _cells;
    private readonly ArrayBufferWriter<byte> _json = new();

    private LogTable(JsonLog log, List<string> names, char separator) => (Log, _names, _separator, _cells) = (log, names, separator, new(separator));

    public JsonLog Log { get; }

    /// <summary>Whether the last line ended within a quoted cell.</summary>
    public bool IsInRow => _cells.IsOpen;

    /// <summary>Reads the directive <c>#Fields</c>; null for another line.</summary>
    public static LogTable? OfDirective(ReadOnlySpan<byte> line) => line.StartsWith("#Fields:"u8)
        ? new(JsonLog.W3c, [.. SavedText.DecodePiece(line["#Fields:".Length..]).Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)], ' ')
        : null;

    /// <summary>Reads a CSV header; null unless the line names a column with the time, and another one.</summary>
    /// <param name="line">The line.</param>
    /// <param name="time">The user's name for the column with the time, or null.</param>
    public static LogTable? OfHeader(ReadOnlySpan<byte> line, string? time)
    {
        var text = SavedText.DecodePiece(line);
        return text.AsSpan().TrimStart() is ['{', ..] ? null : Separators
            .Select(separator => new LogTable(JsonLog.Csv, new CellReader(separator).Read(text) ?? [], separator))
            .Where(table => table._names.Count(name => name.Any(char.IsLetter)) > 1
                && table._names.Exists(name => name == time || ColumnNames.Find(name)?.Kind is PartKind.At or PartKind.RoughAt or PartKind.Date))
            .MaxBy(table => table._names.Count);
    }

    /// <summary>Returns the same header without an unfinished row.</summary>
    public LogTable Copy() => new(Log, _names, _separator);

    /// <summary>Returns the row that ends with this line, good until the next call. It is empty if no request ends here.</summary>
    /// <exception cref="FormatException">The row does not fit the header.</exception>
    public ReadOnlySpan<byte> Read(ReadOnlySpan<byte> line)
    {
        var cells = _separator == ' ' ? SplitW3c(SavedText.DecodePiece(line)) : _cells.Read(SavedText.DecodePiece(line));
        if (cells is null || cells.TrueForAll(cell => cell.Length == 0) || cells.SequenceEqual(_names))
        {
            return default;
        }

        if (cells.Skip(_names.Count).Concat(_names.Skip(cells.Count)).Any(text => text.Length > 0))
        {
            throw new FormatException($"the header has {_names.Count} columns, and this row {cells.Count}");
        }

        _json.ResetWrittenCount();
        using (var writer = new Utf8JsonWriter(_json))
        {
            writer.WriteStartObject();
            foreach (var (name, cell) in _names.Zip(cells))
            {
                writer.WriteString(name, cell);
            }

            writer.WriteEndObject();
        }

        return _json.WrittenCount <= LineReader.MaxLineBytes ? _json.WrittenSpan : throw new FormatException($"the row and its names are longer than {LineReader.MaxLineBytes} bytes");
    }

    /// <summary>CloudFront separates by tabs and percent-encodes values. IIS writes a plus for a blank. Other servers quote.</summary>
    private List<string> SplitW3c(string line)
    {
        line = line.Trim();
        var hasTabs = line.Contains('\t', StringComparison.Ordinal);
        var cells = hasTabs ? line.Split('\t') : line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return cells.Length != _names.Count ? new CellReader(hasTabs ? '\t' : ' ').Read(line) ?? [.. cells] : [.. _names.Zip(cells, (name, cell) => name switch
        {
            _ when cell is ['"', .. var quoted, '"'] => quoted,
            "cs(User-Agent)" => hasTabs ? Uri.UnescapeDataString(Once(cell)) : cell.Replace('+', ' '),
            "cs-uri-stem" or "cs-uri-query" when hasTabs => Once(cell),
            _ => cell,
        })];

        static string Once(string encodedTwice) => encodedTwice.Replace("%25", "%", StringComparison.Ordinal);
    }
}
