using System.Net;
using StackExchange.Redis;
using Throttle.Client;

namespace Throttle.Persistence.Redis;

/// <summary>Follows the given sentinels, and those that they know. Any of them may lead a failover, and the others learn of it only afterwards.</summary>
internal sealed class SentinelWatch
{
    private const int DefaultPort = 26_379;
    private const int RoundsBetweenSearches = 20;

    // A silent sentinel delays commands once, for this part of their time-out.
    private const double ShareOfTimeout = 0.2;

    // Announcements can get lost, so each sentinel is also asked.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private static readonly string[] Announcements = ["+failover-state-select-slave", "+promoted-slave", "+switch-master"];

    private readonly ConfigurationOptions _options;
    private readonly EndPoint[] _given;
    private readonly Lock _gate = new();
    private readonly HashSet<EndPoint> _followed = [];
    private readonly Dictionary<EndPoint, SentinelReport> _reports = [];
    private readonly HashSet<EndPoint> _failed = [];
    private readonly TaskCompletionSource<EndPoint> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly BackgroundLoops _loops;
    private volatile EndPoint? _primary;

    public SentinelWatch(ConfigurationOptions options, BackgroundLoops loops)
    {
        _loops = loops;
        (_options, _given) = (options, [.. options.EndPoints.Select(WithPort)]);
        Poll = new(TimeSpan.FromMilliseconds(options.AsyncTimeout) * ShareOfTimeout, TimeProvider.System);
        Follow(_given);
    }

    /// <summary>Raised after each report.</summary>
    public event Action? Changed;

    /// <summary>The primary by the first report. It fails if none of the given sentinels reports.</summary>
    public Task<EndPoint> First => _first.Task;

    /// <summary>The primary; null while it is being replaced. It stays the same while no sentinel answers.</summary>
    public EndPoint? Primary => _primary;

    /// <summary>Asks the sentinels now, whereas <see cref="Primary"/> is what this process has heard so far.</summary>
    public SentinelPoll Poll { get; }

    private static EndPoint WithPort(EndPoint sentinel) => sentinel switch
    {
        DnsEndPoint { Port: 0 } dns => new DnsEndPoint(dns.Host, DefaultPort),
        IPEndPoint { Port: 0 } ip => new IPEndPoint(ip.Address, DefaultPort),
        _ => sentinel,
    };

    private void Follow(IEnumerable<EndPoint> sentinels)
    {
        lock (_gate)
        {
            foreach (var sentinel in sentinels.Where(sentinel => !_followed.Contains(sentinel)))
            {
                _followed.Add(sentinel);
                _loops.Run("The watch of a Redis sentinel", () => Task.Run(() => FollowAsync(sentinel), _loops.Stopping));
            }
        }
    }

    private async Task FollowAsync(EndPoint sentinel)
    {
        while (true)
        {
            try
            {
                await ListenAsync(sentinel).ConfigureAwait(false);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                Note(sentinel, null);
                if (!KeepAfterFailure(sentinel, e))
                {
                    return;
                }
            }

            await Task.Delay(Interval, TimeProvider.System, _loops.Stopping).ConfigureAwait(false);
        }
    }

    private async Task ListenAsync(EndPoint sentinel)
    {
        var options = _options.Clone();
        (options.User, options.Password, options.ServiceName, options.DefaultDatabase) = (_options.SentinelUser, _options.SentinelPassword, null, null);
        (options.CommandMap, options.TieBreaker, options.ConfigurationChannel, options.ChannelPrefix) = (CommandMap.Sentinel, "", "", default);
        options.EndPoints.Clear();
        options.EndPoints.Add(sentinel);
        await using var client = await RedisClients.ConnectAsync(options, _loops.Stopping).ConfigureAwait(false);
        var (server, news) = (client.GetServers()[0], new Nudge());
        Task<SentinelReport> AskAsync() => SentinelReport.ReadAsync(server, _options.ServiceName!);
        Poll.Include(sentinel, AskAsync);
        foreach (var channel in Announcements)
        {
            client.GetSubscriber().SubscribeAsync(RedisChannel.Literal(channel), (_, _) => news.Send()).Ignore();
        }

        for (var round = 0; ; round++)
        {
            Note(sentinel, await AskAsync().WaitAsync(_loops.Stopping).ConfigureAwait(false));
            Poll.Include(sentinel, AskAsync);
            if (round % RoundsBetweenSearches == 0)
            {
                Follow(await server.SentinelGetSentinelAddressesAsync(_options.ServiceName!).ConfigureAwait(false));
            }

            await news.WaitAsync(Interval, _loops.Stopping).ConfigureAwait(false);
        }
    }

    private void Note(EndPoint sentinel, SentinelReport? report)
    {
        lock (_gate)
        {
            _reports.Remove(sentinel);
            if (report is not null)
            {
                _reports.Add(sentinel, report);
                _first.TrySetResult(report.Primary);
            }

            _primary = _reports.Count > 0 ? SentinelReport.PrimaryOf(_reports.Values) : _primary;
        }

        Changed?.Invoke();
    }

    /// <summary>Returns whether to try a sentinel again. One that was not given is found again if the others still know it.</summary>
    private bool KeepAfterFailure(EndPoint sentinel, Exception reason)
    {
        lock (_gate)
        {
            if (!_given.Contains(sentinel))
            {
                return _reports.Count == 0 || !_followed.Remove(sentinel);
            }

            _failed.Add(sentinel);
            if (_failed.IsSupersetOf(_given))
            {
                _first.TrySetException(reason);
            }

            return true;
        }
    }
}
