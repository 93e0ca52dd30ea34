using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>The application's multiplexer. Throttle neither replaces nor closes it.</summary>
internal sealed class ApplicationConnection(IConnectionMultiplexer redis) : IRedisConnection
{
    public Task<IDatabase> Database { get; } = Task.FromResult(redis.GetDatabase());

    /// <summary>The multiplexer may not be connected yet, and so may not know its servers.</summary>
    public bool IsSharded => true;

    public ValueTask<bool> ConfirmsAsync(IDatabase database) => new(true);

    public void LogTo(ILogger log)
    {
    }

    public void Doubt()
    {
    }

    public ValueTask DisposeAsync() => default;
}
