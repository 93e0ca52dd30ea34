using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Text;

namespace Throttle.Server.RuleFiles;

/// <summary>
/// A list of lines beside the rule file. When the file is full, it becomes the older of two files, and a new file begins. So no line is
/// written twice, and the files stay small. Safe for concurrent use.
/// </summary>
/// <param name="path">The path of the newer file. The older one has <c>.1</c> after its name.</param>
/// <param name="maxLines">The most lines in one file.</param>
/// <param name="log">Records when the file cannot be read or written. The caller then has its lines only in memory.</param>
internal sealed partial class LineLog(string path, int maxLines, ILogger log)
{
    private readonly Lock _gate = new();
    private int _lines;
    private bool _isFailing;

    /// <summary>Whether the last line could not be written.</summary>
    public bool IsFailing => _isFailing;

    /// <summary>Reads the older file and then the newer one.</summary>
    /// <param name="read">
    /// Reads one line; the flag is true for the first line of a file. After an exception, the rest of the file is left out, and the next
    /// line that is added begins a new file. A crash of the machine can cut off the last line.
    /// </param>
    public void Read(Action<string, bool> read)
    {
        lock (_gate)
        {
            ReadFile($"{path}.1", read);
            _lines = ReadFile(path, read);
        }
    }

    /// <summary>Adds a line. A crash of the process does not lose it.</summary>
    /// <param name="write">Returns the line; the flag is true for the first line of a file.</param>
    public void Add(Func<bool, string> write)
    {
        lock (_gate)
        {
            try
            {
                if (_lines >= maxLines)
                {
                    if (File.Exists(path))
                    {
                        File.Move(path, $"{path}.1", overwrite: true);
                    }

                    _lines = 0;
                }

                File.AppendAllText(path, write(_lines == 0) + "\n");
                _lines++;
                _isFailing = false;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The line may be missing or incomplete, so the next one begins a new file.
                _lines = maxLines;
                if (!_isFailing)
                {
                    _isFailing = true;
                    LogUnwritten(log, path, e.Message);
                }
            }
        }
    }

    /// <summary>Replaces both files by one with these lines, if there is any file.</summary>
    /// <exception cref="FailureException">The old lines may still be on the disk.</exception>
    public void Replace(string[] lines)
    {
        lock (_gate)
        {
            try
            {
                if (File.Exists(path) || File.Exists($"{path}.1"))
                {
                    File.WriteAllText($"{path}.new", string.Concat(lines.Select(line => line + "\n")));
                    File.Move($"{path}.new", path, overwrite: true);
                    File.Delete($"{path}.1");
                    _lines = lines.Length;
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                LogUnwritten(log, path, e.Message);
                throw new FailureException(Failure.Of(FailureReason.Storage));
            }
        }
    }

    /// <returns>The number of lines, or <c>maxLines</c> if nothing may be added to the file.</returns>
    private int ReadFile(string file, Action<string, bool> read)
    {
        var lines = 0;
        try
        {
            var bytes = File.Exists(file) ? File.ReadAllBytes(file) : [];
            var text = SavedText.DecodeValidStart(bytes, out var invalid);
            foreach (var line in text.Split('\n')[..^1])
            {
                read(line, lines == 0);
                lines++;
            }

            if (invalid is not null || (!text.EndsWith('\n') && text.Length > 0))
            {
                throw new FormatException(invalid?.Reason ?? "the line is incomplete.");
            }

            // New lines are UTF-8, so they cannot follow lines that an editor has saved otherwise.
            return SavedText.IsWide(bytes) ? maxLines : lines;
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            LogUnread(log, file, lines + 1, e.Message);
            return maxLines;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "'{Path}' cannot be written, so what it lacks is lost at the next restart: {Reason}")]
    private static partial void LogUnwritten(ILogger log, string path, string reason);

    [LoggerMessage(2, LogLevel.Warning, "'{Path}' cannot be read from line {Line} on, so the rest of it is left out: {Reason}")]
    private static partial void LogUnread(ILogger log, string path, int line, string reason);
}
