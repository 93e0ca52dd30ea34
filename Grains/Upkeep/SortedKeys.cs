using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>
/// Lists stored keys in order and without repeats, which a scan does not. One scan collects the keys of many pages, so that memory is bounded and
/// later pages are cheap. Safe for concurrent use.
/// </summary>
internal sealed class SortedKeys(IRecords records, TimeProvider time, int mostKeys = 250_000) : IDisposable
{
    private const int MostWindows = 4;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turn = new(1);
    private volatile Window[] _windows = [];
    private ITimer? _forgetting;

    /// <summary>Returns the first keys after a key, without the prefix. A first page always scans.</summary>
    public async Task<string[]> ListAsync(RecordName prefix, string? after, int limit, CancellationToken cancellationToken)
    {
        if (after is not null && _windows.Where(window => window.Prefix == prefix && time.GetElapsedTime(window.MadeAt) < Lifetime)
            .Select(window => window.Take(after, limit)).FirstOrDefault(keys => keys is not null) is { } known)
        {
            return known;
        }

        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var scanned = await ScanAsync(prefix, after, cancellationToken).ConfigureAwait(false);
            _windows = [scanned, .. _windows.Where(window => window.Prefix != prefix).Take(MostWindows - 1)];
            _forgetting ??= time.CreateTimer(_ => _windows = [], null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _forgetting.Change(Lifetime, Timeout.InfiniteTimeSpan);
            return [.. scanned.Keys.Take(limit)];
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose()
    {
        _forgetting?.Dispose();
        _turn.Dispose();
    }

    private async Task<Window> ScanAsync(RecordName prefix, string? after, CancellationToken cancellationToken)
    {
        var (keys, last) = (new SortedSet<string>(StringComparer.Ordinal), (string?)null);
        await foreach (var page in records.PagesAsync(prefix, cancellationToken).ConfigureAwait(false))
        {
            foreach (var key in page.Select(raw => raw.Name.Key[prefix.Key.Length..]))
            {
                if (string.CompareOrdinal(key, after) > 0 && (last is null || string.CompareOrdinal(key, last) < 0) && keys.Add(key) && keys.Count > mostKeys)
                {
                    keys.Remove(last = keys.Max!);
                }
            }
        }

        return new(prefix, after, [.. keys], IsLast: last is null, time.GetTimestamp());
    }

    private sealed record Window(RecordName Prefix, string? After, string[] Keys, bool IsLast, long MadeAt)
    {
        /// <summary>Returns a page; null if it is not wholly within this window.</summary>
        public string[]? Take(string after, int limit)
        {
            var place = Array.BinarySearch(Keys, after, StringComparer.Ordinal);
            var start = place < 0 ? ~place : place + 1;
            return string.CompareOrdinal(after, After) >= 0 && (IsLast || start + limit <= Keys.Length) ? Keys[start..Math.Min(Keys.Length, start + limit)] : null;
        }
    }
}
