using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;
using Throttle.Client;
using Throttle.Core.Time;

namespace Throttle.Persistence.Redis;

/// <summary>The connection to the current primary of Redis. Safe for concurrent use.</summary>
/// <remarks>
/// The client stays on an open connection, also when its server has become a replica and the address leads elsewhere. Under Sentinel it believes the
/// old primary, which takes writes for some ten seconds more and then drops them. So this class replaces the whole client. Only Redis Cluster
/// redirects it reliably.
/// </remarks>
internal sealed class RedisPrimary : IRedisConnection
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ProbePatience = Timeouts.OfStep(TimeSpan.FromSeconds(1));

    private readonly RedisAddress _address;
    private readonly ConfigurationOptions _options;
    private readonly string _unusedKey;
    private readonly SentinelWatch? _sentinels;
    private readonly Lock _gate = new();
    private readonly Nudge _news = new();
    private readonly BackgroundLoops _loops;
    private volatile TaskCompletionSource<IDatabase> _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isDoubted;
    private ConnectionMultiplexer _redis;
    private bool _hasNewLogin;

    // The primary as Sentinel has named it; null without Sentinel.
    private EndPoint? _server;

    private RedisPrimary(
        RedisAddress address, string unusedKey, BackgroundLoops loops, SentinelWatch? sentinels, EndPoint? server,
        ConnectionMultiplexer redis)
    {
        _address = address;
        (_options, _unusedKey, _sentinels, _server, _redis) = (address.Options, unusedKey, sentinels, server, redis);
        sentinels?.Changed += OpenOrHold;
        OpenOrHold();
        _loops = loops;
        loops.Run("The watch for a new Redis primary", () => FollowAsync(loops.Stopping));
    }

    /// <summary>The database on the primary. While Sentinel replaces the primary, this waits as long as a command would.</summary>
    public Task<IDatabase> Database => _open.Task.WaitAsync(TimeSpan.FromMilliseconds(_options.AsyncTimeout), TimeProvider.System, CancellationToken.None);

    /// <summary>
    /// Whether keys may be on different servers, as with Redis Cluster or a proxy. A proxy may send a script to the shard of its first key without an
    /// error, so a server counts as one unless it has reported version 7 or later.
    /// </summary>
    public bool IsSharded => _options.Proxy != Proxy.None || IsCluster || !Array.Exists(_redis.GetServers(), server => server.Version.Major >= 7);

    private bool IsCluster => Array.Exists(_redis.GetServers(), server => server.ServerType == ServerType.Cluster);

    /// <param name="address">The store.</param>
    /// <param name="unusedKey">A key of Throttle's that never exists. Only a primary accepts its deletion.</param>
    public static async Task<RedisPrimary> ConnectAsync(RedisAddress address, string unusedKey)
    {
        var options = address.Options;
        var loops = new BackgroundLoops(TimeProvider.System, NullLogger.Instance);
        var sentinels = string.IsNullOrEmpty(options.ServiceName) ? null : new SentinelWatch(options, loops);
        try
        {
            var server = sentinels is null ? null : await sentinels.First.ConfigureAwait(false);
            var redis = await ConnectionMultiplexer.ConnectAsync(OptionsFor(options, server)).ConfigureAwait(false);
            return new(address, unusedKey, loops, sentinels, server, redis);
        }
        catch
        {
            await loops.StopAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns whether an answer that has just come from this database came from the primary.</summary>
    public ValueTask<bool> ConfirmsAsync(IDatabase database)
    {
        if (_sentinels is null)
        {
            return new(true);
        }

        EndPoint? server;
        lock (_gate)
        {
            server = database.Multiplexer == _redis ? _server : null;
        }

        return server is null ? new(false) : new(_sentinels.Poll.ConfirmsAsync(server));
    }

    /// <summary>Sets the log for failures of the background loops.</summary>
    public void LogTo(ILogger log) => _loops.Log = log;

    /// <summary>Has the connection checked, and replaced if another one leads to a primary.</summary>
    public void Doubt()
    {
        _isDoubted = true;
        _news.Send();
    }

    public async ValueTask DisposeAsync()
    {
        await _loops.StopAsync().ConfigureAwait(false);
        await _redis.DisposeAsync().ConfigureAwait(false);
    }

    private static ConfigurationOptions OptionsFor(ConfigurationOptions options, EndPoint? server)
    {
        var own = options.Clone();
        if (server is not null)
        {
            own.ServiceName = null;
            own.EndPoints.Clear();
            own.EndPoints.Add(server);
        }

        return own;
    }

    /// <summary>Lets commands through only while the sentinels name the server of this connection.</summary>
    private void OpenOrHold()
    {
        lock (_gate)
        {
            if (Equals(_sentinels?.Primary, _server))
            {
                _open.TrySetResult(_redis.GetDatabase());
                return;
            }

            Hold();
        }

        _news.Send();
    }

    private void Hold() => _open = _open.Task.IsCompleted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _open;

    private async Task FollowAsync(CancellationToken closing)
    {
        while (true)
        {
            await _news.WaitAsync(RetryPause, closing).ConfigureAwait(false);
            var server = _sentinels?.Primary;
            if (_isDoubted || (_sentinels is not null && server is null))
            {
                RenewLogin();
            }

            if (_sentinels is not null && server is null)
            {
                continue;
            }

            if ((!Equals(server, _server) || await IsStaleAsync().ConfigureAwait(false)) && !await ReplaceAsync(server, closing).ConfigureAwait(false))
            {
                // Every failing command sends news.
                await Task.Delay(RetryPause, TimeProvider.System, closing).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Gives later connections the login that the file has now.</summary>
    private void RenewLogin()
    {
        if (_address.Reread?.Invoke() is RedisAddress { Options: var latest } && LoginOf(latest) != LoginOf(_options))
        {
            (_options.User, _options.Password, _options.SentinelUser, _options.SentinelPassword) = LoginOf(latest);
            _hasNewLogin = true;
        }

        static (string?, string?, string?, string?) LoginOf(ConfigurationOptions options) =>
            (options.User, options.Password, options.SentinelUser, options.SentinelPassword);
    }

    private async Task<bool> IsStaleAsync()
    {
        var isDoubted = _isDoubted && (_hasNewLogin || !IsCluster);
        _isDoubted = false;
        return isDoubted && !await TakesWritesAsync(_redis).ConfigureAwait(false);
    }

    private async Task<bool> ReplaceAsync(EndPoint? server, CancellationToken closing)
    {
        var options = OptionsFor(_options, server);
        options.ConnectRetry = 1;
        if (await RedisClients.TryConnectAsync(options, closing).ConfigureAwait(false) is not { } fresh)
        {
            return false;
        }

        // The old connection may have come back by itself, and have commands in flight.
        var isBetter = await TakesWritesAsync(fresh).ConfigureAwait(false) && (!Equals(server, _server) || !await TakesWritesAsync(_redis).ConfigureAwait(false));
        var unused = fresh;
        if (isBetter)
        {
            lock (_gate)
            {
                (unused, _redis, _server) = (_redis, fresh, server);
                _hasNewLogin = false;
                Hold();
                OpenOrHold();
            }
        }

        // An answer of the old primary proves nothing any more, so its commands fail.
        await unused.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
        await unused.DisposeAsync().ConfigureAwait(false);
        return isBetter;
    }

    private async Task<bool> TakesWritesAsync(ConnectionMultiplexer redis)
    {
        try
        {
            var deleting = redis.GetDatabase().ExecuteAsync("DEL", [(RedisKey)_unusedKey], CommandFlags.DemandMaster);
            deleting.Ignore();
            await deleting.WaitAsync(ProbePatience, TimeProvider.System, _loops.Stopping).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (RedisErrors.IsOfRedis(e) || e is OperationCanceledException)
        {
            return RedisErrors.IsForbidden(e);
        }
    }
}
