using Throttle.Core.Time;

namespace Throttle.Server.Replay;

/// <summary>A whole recording, read and put in order, ready to be replayed.</summary>
public sealed partial class ReplayLines : IDisposable
{
    private ReplayLines(ReplayFormats formats, IReplayFormat? format, long budgetBytes)
    {
        (_formats, _given, _budgetBytes) = (formats, format, budgetBytes);
        (Format, Sorted) = (format, new(budgetBytes));
        _unseenFields = [.. (format as JsonFieldsFormat)?.Given.Select(one => one.Name) ?? []];
    }

    /// <summary>The lines that could be read, in order.</summary>
    public SortedLines Sorted { get; private set; }

    /// <summary>How they are written; null where no line could be read and no format was given.</summary>
    public IReplayFormat? Format { get; private set; }

    /// <summary>The first line that could not be read; null where there is none.</summary>
    public UnreadLine? FirstUnread { get; private set; }

    /// <summary>Whether the input was cut short, so that lines are missing.</summary>
    public bool EndsEarly { get; private set; }

    /// <summary>The lines that could not be read.</summary>
    public LineFaults Unreadable { get; } = new();

    /// <summary>How many lines were there, blank and unreadable ones included.</summary>
    public long LineCount { get; private set; }

    /// <summary>How many lines hold nothing but blanks.</summary>
    public long Blank { get; private set; }

    /// <summary>How many lines are no requests by their format: headers, comments, and a proxy's own messages.</summary>
    public long Skipped { get; private set; }

    /// <summary>How many lines have bytes that are not UTF-8.</summary>
    internal long WithStrayBytes { get; private set; }

    /// <summary>The name of the format if it was guessed; null if the user has chosen it.</summary>
    internal string? GuessedFormat => _given is null ? Format?.Name : null;

    /// <summary>Returns the signs that the recording was misread.</summary>
    internal IEnumerable<string> Warnings()
    {
        foreach (var name in _unseenFields)
        {
            yield return $"No line has a value in the field '{name}'.";
        }

        // A spreadsheet counts days since 1900. These are its numbers for the years 2009 to 2050.
        if (_table is not null && Sorted.First > Ticks.UnixEpoch + (40_000 * Ticks.PerSecond) && Sorted.Last < Ticks.UnixEpoch + (55_000 * Ticks.PerSecond))
        {
            yield return "The times look like a spreadsheet's day numbers, but count as seconds. Export them as yyyy-mm-dd hh:mm:ss.";
        }
    }

    /// <summary>Reads all lines.</summary>
    /// <param name="input">The recording.</param>
    /// <param name="formats">The formats there are.</param>
    /// <param name="format">How it is written; null to go by the first line that can be read.</param>
    /// <param name="progress">Told now and then how many bytes have been read; or null.</param>
    /// <param name="budgetBytes">Memory for lines; what does not fit goes to temporary files.</param>
    /// <param name="cancellationToken">Stops reading.</param>
    /// <exception cref="IOException">The input cannot be read.</exception>
    /// <exception cref="InvalidDataException">It is damaged gzip.</exception>
    public static ReplayLines Read(
        ReplayInput input,
        ReplayFormats formats,
        IReplayFormat? format,
        Action<long>? progress = null,
        long budgetBytes = SortedLines.DefaultBudgetBytes,
        CancellationToken cancellationToken = default)
    {
        var lines = new ReplayLines(formats, format, budgetBytes);
        try
        {
            lines.ReadAll(input, progress, cancellationToken);
            return lines;
        }
        catch
        {
            lines.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Sorted.Dispose();
}
