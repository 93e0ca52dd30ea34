using System.Text;

namespace Throttle.Server.Replay;

/// <summary>Splits rows as RFC 4180 describes, with any separator. It takes one line at a time, so that faults keep their line numbers.</summary>
internal sealed class CellReader(char separator)
{
    private readonly StringBuilder _cell = new();
    private List<string> _cells = [];
    private int _rowLength;

    /// <summary>Whether the last line ended within quotes, so that its row goes on.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Returns the cells without the blanks around them; null if the row goes on in the next line.</summary>
    /// <exception cref="FormatException">The row is too long. The next line starts a new one.</exception>
    public List<string>? Read(string line)
    {
        if (!IsOpen)
        {
            (_cells, _rowLength, _cell.Length) = ([], 0, 0);
        }

        for (var i = 0; i < line.Length; i++)
        {
            if (IsOpen && line[i] == '"')
            {
                IsOpen = i + 1 < line.Length && line[i + 1] == '"';
                _cell.Append('"', IsOpen ? 1 : 0);
                i += IsOpen ? 1 : 0;
            }
            else
            {
                Add(line[i]);
            }
        }

        _rowLength += line.Length + 1;
        if (IsOpen && _rowLength > LineReader.MaxLineBytes)
        {
            IsOpen = false;
            throw new FormatException($"a quote is not closed within {LineReader.MaxLineBytes} bytes, which are lost");
        }

        Add(IsOpen ? '\n' : separator);
        return IsOpen ? null : _cells;
    }

    private void Add(char c)
    {
        if (!IsOpen && c == separator)
        {
            _cells.Add(_cell.ToString().Trim());
            _cell.Clear();
        }
        else if (c == '"' && _cell.Length == 0)
        {
            IsOpen = true;
        }
        else if (c != ' ' || _cell.Length > 0)
        {
            _cell.Append(c);
        }
    }
}
