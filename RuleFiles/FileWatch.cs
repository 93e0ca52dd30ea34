using System.Threading.Channels;

namespace Throttle.Server.RuleFiles;

/// <summary>Checks a file or a folder after every notification of the operating system, and at regular intervals, until it is disposed.</summary>
internal sealed class FileWatch : IAsyncDisposable
{
    private readonly RuleFileOptions _options;
    private readonly Func<CancellationToken, Task> _look;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _watching;

    /// <summary>Starts watching.</summary>
    /// <param name="folder">The folder whose notifications are used.</param>
    /// <param name="concerns">Whether a change of the entry with this name needs a check.</param>
    /// <param name="options">The options of the watch.</param>
    /// <param name="look">Makes one check. Calls never overlap. It must not throw, except when its token is cancelled.</param>
    public FileWatch(string folder, Func<string?, bool> concerns, RuleFileOptions options, Func<CancellationToken, Task> look)
    {
        (_options, _look) = (options, look);
        _watching = WatchAsync(folder, concerns);
    }

    /// <summary>
    /// Reads the content until it is known already, or has stopped changing. Some editors empty a file before they write it.
    /// </summary>
    /// <param name="read">Reads the content.</param>
    /// <param name="mark">Returns a value that identifies a content.</param>
    /// <param name="seen">The value of the previous content.</param>
    /// <param name="options">The options, with the time for which the content must stay the same.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <returns>The new content, or null.</returns>
    public static async Task<T?> ReadSettledAsync<T>(
        Func<CancellationToken, Task<T>> read, Func<T, string> mark, string seen, RuleFileOptions options, CancellationToken cancellationToken)
        where T : class
    {
        const int mostReads = 20;
        var content = await read(cancellationToken).ConfigureAwait(false);
        for (var reads = 1; !string.Equals(mark(content), seen, StringComparison.Ordinal) && reads <= mostReads; reads++)
        {
            await Task.Delay(options.SettleTime, options.Clock, cancellationToken).ConfigureAwait(false);
            var again = await read(cancellationToken).ConfigureAwait(false);
            if (string.Equals(mark(again), mark(content), StringComparison.Ordinal))
            {
                return content;
            }

            content = again;
        }

        return null;
    }

    /// <summary>Stops watching, after the current check has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task WatchAsync(string folder, Func<string?, bool> concerns)
    {
        // At most one signal waits, so any number of notifications cause one check.
        var wakeUps = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
        var timer = _options.Clock.CreateTimer(
            _ => wakeUps.Writer.TryWrite(true), null, _options.PollInterval, _options.PollInterval);
        await using (timer.ConfigureAwait(false))
        {
            using var notices = _options.UseNotices ? Subscribe(folder, concerns, () => wakeUps.Writer.TryWrite(true)) : null;
            try
            {
                while (true)
                {
                    await wakeUps.Reader.ReadAsync(_stop.Token).ConfigureAwait(false);
                    await _look(_stop.Token).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                // The watch was disposed.
            }
        }
    }

    /// <summary>
    /// Subscribes to notifications for the folder. Returns null if the system does not support them. Regular checks continue in both cases.
    /// </summary>
    private static FileSystemWatcher? Subscribe(string folder, Func<string?, bool> concerns, Action wakeUp)
    {
        FileSystemWatcher? watcher = null;
        try
        {
            watcher = new FileSystemWatcher(folder);
            void OnChange(object sender, FileSystemEventArgs change)
            {
                if (concerns(change.Name) || (change is RenamedEventArgs renamed && concerns(renamed.OldName)))
                {
                    wakeUp();
                }
            }

            watcher.Changed += OnChange;
            watcher.Created += OnChange;
            watcher.Deleted += OnChange;
            watcher.Renamed += OnChange;
            watcher.Error += (_, _) => wakeUp();
            watcher.EnableRaisingEvents = true;
            return watcher;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or PlatformNotSupportedException)
        {
            watcher?.Dispose();
            return null;
        }
    }
}
