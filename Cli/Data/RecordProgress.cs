using Throttle.Grains.Storage;

namespace Throttle.Cli.Data;

/// <summary>Reports the progress of a command, and the unreadable records that it meets, on standard error.</summary>
internal sealed class RecordProgress(Terminal terminal)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private long _shownAt = terminal.Clock.GetTimestamp();

    /// <summary>The number of unreadable records.</summary>
    public long Unreadable { get; private set; }

    public void Show(string verb, long count, long? total = null)
    {
        if (terminal.Clock.GetElapsedTime(_shownAt) >= Interval)
        {
            _shownAt = terminal.Clock.GetTimestamp();
            terminal.Error.WriteLine($"{Tables.Count(count, "record")} {verb}{(total is { } all ? $" ({Tables.Percent(count, all)})" : "")}");
        }
    }

    public void ShowUnreadable(RecordName name)
    {
        Unreadable++;
        terminal.Error.WriteLine(Tables.Printable($"Unreadable: '{name.State}' of {name.Key}"));
    }
}
