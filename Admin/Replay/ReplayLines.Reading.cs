using System.Text;
using System.Text.Unicode;

namespace Throttle.Server.Replay;

/// <content>Finds the format of a recording, and tells its requests from its other lines.</content>
public sealed partial class ReplayLines
{
    private const int LinesBetweenReports = 4096;

    // So many messages of a starting proxy may stand before its first request.
    private const int MostStartMessages = 1000;

    private readonly ReplayFormats _formats;
    private readonly IReplayFormat? _given;
    private readonly long _budgetBytes;
    private readonly HashSet<string> _unseenFields;
    private LogTable? _table;
    private long _rowStart;
    private bool _hasEnvelopes;
    private bool _isSettled;

    private void ReadAll(ReplayInput input, Action<long>? progress, CancellationToken cancellationToken)
    {
        while (input.Lines.TryRead(out var line, out var isTooLong, cancellationToken))
        {
            LineCount = input.Lines.LineNumber;
            if (LineCount % LinesBetweenReports == 0)
            {
                cancellationToken.ThrowIfCancellationRequested();
                progress?.Invoke(input.Position);
            }

            _rowStart = _table is { IsInRow: true } ? _rowStart : LineCount;
            if (isTooLong)
            {
                Refuse(line, $"the line is longer than {LineReader.MaxLineBytes} bytes", mayGuess: false);
            }
            else
            {
                WithStrayBytes += Utf8.IsValid(line) ? 0 : 1;

                // Files that were joined have a byte order mark each.
                AddLine(line.StartsWith(Encoding.UTF8.Preamble) ? line[Encoding.UTF8.Preamble.Length..] : line);
            }
        }

        if (_table is { IsInRow: true })
        {
            Refuse(default, "a quote is not closed, so the rest of the file is lost");
        }

        progress?.Invoke(input.Position);
        EndsEarly = input.EndsEarly;
    }

    private void AddLine(ReadOnlySpan<byte> line)
    {
        if (_table is { IsInRow: true })
        {
            AddRow(_table, line);
        }
        else if (!line.ContainsAnyExcept(" \t"u8))
        {
            Blank++;
        }
        else if (TryStartTable(line) || IsComment(line))
        {
            Skipped++;
        }
        else if (_table is not null)
        {
            AddRow(_table, line);
        }
        else
        {
            FindFormat(line);
            AddRequest(_hasEnvelopes ? LogEnvelope.Open(line) : line, line);
        }
    }

    /// <summary>A CSV row can start with a number sign, and so can a line of a user's pattern. Excel names its separator in <c>sep=;</c>.</summary>
    private bool IsComment(ReadOnlySpan<byte> line) =>
        _table?.Log != JsonLog.Csv && _given is not PatternFormat && (line[0] == '#' || (LineCount == 1 && line.StartsWith("sep="u8)));

    private bool TryStartTable(ReadOnlySpan<byte> line)
    {
        var given = (_given as JsonFieldsFormat)?.Given ?? [];
        if (_given is not (null or JsonFieldsFormat) || (Sorted.Count > 0 && (_table?.Log != JsonLog.W3c || line[0] != '#')))
        {
            return false;
        }

        // Until a row was read, the header may turn out to have been a title.
        var table = LogTable.OfDirective(line)
            ?? (_table?.Log == JsonLog.W3c ? null : LogTable.OfHeader(line, given.FirstOrDefault(one => one.Field.Kind == PartKind.At).Name));
        if (table is null || _formats.Guess(line) is not null || (_table?.Log == JsonLog.Csv && IsRow(_table, line))
            || (_given is not null && _given.Name != table.Log.Name && _formats.Find(_given.Name) is not null))
        {
            return false;
        }

        (_table, Format) = (table, new JsonFieldsFormat(table.Log, given, _formats.Form));
        return true;
    }

    private bool IsRow(LogTable table, ReadOnlySpan<byte> line)
    {
        try
        {
            return Format!.TryReadInstant(table.Copy().Read(line), out _, out _);
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private void FindFormat(ReadOnlySpan<byte> line)
    {
        if (_isSettled)
        {
            return;
        }

        // The common log format would take a prefix for the client, so the inner line comes first. A user's pattern or field may mean the prefix.
        var inner = LogEnvelope.Open(line);
        var whole = ReaderOf(line);
        var opened = inner.Length == line.Length || (whole is not null && _given is not (null or AccessLogFormat)) ? null : ReaderOf(inner);
        if ((opened ?? whole) is not { } found || (_given is null && opened is null && line[0] == '{' && inner.Length < line.Length))
        {
            return;
        }

        if (Sorted.Count > 0 && found != Format)
        {
            if (found is not JsonFieldsFormat { Log.IsMessage: not null })
            {
                return;
            }

            // The earlier lines had a time and nothing else of a request: they were this proxy's messages.
            Skipped += Sorted.Count;
            Sorted.Dispose();
            Sorted = new(_budgetBytes);
        }

        (Format, _hasEnvelopes) = (found, opened is not null);
        _isSettled = _given is not null || found.Name != ReplayFormats.NginxJson || Sorted.Count >= MostStartMessages || inner.IndexOf("\"level\""u8) < 0;
    }

    private IReplayFormat? ReaderOf(ReadOnlySpan<byte> line) => _given is null ? _formats.Guess(line) : _given.TryReadInstant(line, out _, out _) ? _given : null;

    private void AddRow(LogTable table, ReadOnlySpan<byte> line)
    {
        try
        {
            if (table.Read(line) is { IsEmpty: false } row)
            {
                AddRequest(row, line);
            }
            else
            {
                Skipped++;
            }
        }
        catch (FormatException e)
        {
            Refuse(line, e.Message);
        }
    }

    private void AddRequest(ReadOnlySpan<byte> request, ReadOnlySpan<byte> line)
    {
        if (_table is null && Format?.Name is "csv" or "w3c" && request is not [(byte)'{', ..])
        {
            Refuse(line, "no header with a column for the time stands before the line; name the column with --at");
        }
        else if ((Format ?? _formats.Resembling(request)).TryReadInstant(request, out var at, out var fault) && Format is not null)
        {
            Sorted.Add(new LineKey(at, _rowStart), request);
            if (_unseenFields.Count > 0)
            {
                _unseenFields.ExceptWith(JsonFieldsFormat.PresentIn(request, _unseenFields));
            }
        }
        else if (fault is JsonFieldsFormat.NotARequest)
        {
            Skipped++;
        }
        else
        {
            Refuse(line, fault ?? JsonFieldsFormat.NotARequest);
        }
    }

    private void Refuse(ReadOnlySpan<byte> line, string fault, bool mayGuess = true)
    {
        fault = Sorted.Count == 0 && line.TrimEnd(" \t"u8) is [(byte)'['] or [(byte)'[', (byte)'{', ..] ? "a JSON array starts here; make lines of it with jq -c '.[]'" : fault;
        FirstUnread ??= new UnreadLine(_rowStart, LineText.Excerpt(line), (Format ?? _formats.Resembling(line)).Name, fault, mayGuess ? _formats.Guess(line)?.Name : null);
        Unreadable.Add(_rowStart, fault);
    }
}
