using System.Collections.Concurrent;
using System.Net;

namespace Throttle.Persistence.Redis;

/// <summary>Asks the sentinels whether a server that has just answered was still the primary. Safe for concurrent use.</summary>
/// <remarks>
/// Sentinel announces a promotion only about 0.1 s ahead, and a process can be stalled for longer. The old primary then acknowledges writes that no
/// replica gets.
/// </remarks>
/// <param name="patience">How long to wait for a sentinel. One that fails or takes longer is left out until it is included again.</param>
/// <param name="time">The clock.</param>
internal sealed class SentinelPoll(TimeSpan patience, TimeProvider time)
{
    // Sentinel takes one step of a failover in each tick, and its ticks are at least 52 ms apart. So a promotion that is not due is this far away.
    private static readonly TimeSpan Validity = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<EndPoint, Func<Task<SentinelReport>>> _sentinels = [];
    private readonly Lock _gate = new();
    private Task<SentinelReport[]>? _reports;
    private long _askedAt;

    public void Include(EndPoint sentinel, Func<Task<SentinelReport>> ask) => _sentinels[sentinel] = ask;

    /// <summary>Returns whether the server was the primary until this call; true if no sentinel answers.</summary>
    public async Task<bool> ConfirmsAsync(EndPoint server) =>
        Confirm(await AskAllAsync(reuse: true).ConfigureAwait(false), server) || Confirm(await AskAllAsync(reuse: false).ConfigureAwait(false), server);

    private static bool Confirm(SentinelReport[] reports, EndPoint server)
    {
        if (reports.Length == 0)
        {
            return true;
        }

        // Sentinels can know one server under different addresses.
        var newest = SentinelReport.NewestOf(reports);
        return Array.Exists(newest, report => report.Primary.Equals(server)) && !Array.Exists(newest, report => report.IsPromotionDue);
    }

    // An earlier poll can confirm a server, but cannot rule it out: it may have become the primary since.
    private Task<SentinelReport[]> AskAllAsync(bool reuse)
    {
        lock (_gate)
        {
            if (!reuse || _reports is null || time.GetElapsedTime(_askedAt) >= Validity)
            {
                _askedAt = time.GetTimestamp();
                _reports = CollectAsync();
            }

            return _reports;
        }
    }

    private async Task<SentinelReport[]> CollectAsync() =>
        [.. (await Task.WhenAll(_sentinels.Select(AskAsync)).ConfigureAwait(false)).OfType<SentinelReport>()];

    private async Task<SentinelReport?> AskAsync(KeyValuePair<EndPoint, Func<Task<SentinelReport>>> sentinel)
    {
        try
        {
            var asking = sentinel.Value();
            asking.Ignore();
            return await asking.WaitAsync(patience, time, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (RedisErrors.IsOfRedis(e))
        {
            _sentinels.TryRemove(sentinel);
            return null;
        }
    }
}
