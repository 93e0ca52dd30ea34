using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Connects at the first call, and again after a failed attempt. Safe for concurrent use.</summary>
/// <param name="address">The store.</param>
/// <param name="shared">The application's multiplexer; null for a connection of Throttle's own.</param>
/// <param name="serviceId">The service whose keys are used.</param>
/// <param name="log">Receives the failures of the connection's background loops.</param>
internal sealed class LazyRedisLink(RedisAddress address, IConnectionMultiplexer? shared, string serviceId, ILogger log)
    : IAsyncDisposable, IDisposable
{
    private readonly Lock _gate = new();
    private Task<RedisLink>? _connecting;
    private bool _isDisposed;

    public RedisAddress Address => address;

    public string ServiceId => serviceId;

    /// <exception cref="IOException">Redis cannot be reached, or refuses.</exception>
    public Task<RedisLink> GetAsync()
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                return Task.FromException<RedisLink>(address.Failure("the connection is closed"));
            }

            if (_connecting is null or { IsFaulted: true })
            {
                _connecting = ConnectAsync();
            }

            return _connecting;
        }
    }

    /// <summary>Closes the connection. An attempt cannot be cancelled, so its connection is closed in the background.</summary>
    public async ValueTask DisposeAsync()
    {
        Task<RedisLink>? connecting;
        lock (_gate)
        {
            connecting = _connecting;
            _connecting = null;
            _isDisposed = true;
        }

        if (connecting is { IsCompletedSuccessfully: true })
        {
            await CloseAsync(connecting).ConfigureAwait(false);
        }
        else if (connecting is not null)
        {
            CloseAsync(connecting).Ignore();
        }
    }

    public void Dispose() => DisposeAsync().AsTask().Ignore();

    private static async Task CloseAsync(Task<RedisLink> connecting)
    {
        var link = await connecting.ConfigureAwait(false);
        await link.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<RedisLink> ConnectAsync()
    {
        var unusedKey = RedisRecords.UnusedKeyOf(serviceId);
        var link = shared is null
            ? await RedisLink.OpenAsync(address, unusedKey).ConfigureAwait(false)
            : new(address, new ApplicationConnection(shared), unusedKey);
        link.LogTo(log);
        return link;
    }
}
