using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Leads commands to the primary of Redis. Safe for concurrent use.</summary>
internal interface IRedisConnection : IAsyncDisposable
{
    /// <inheritdoc cref="RedisPrimary.Database"/>
    Task<IDatabase> Database { get; }

    /// <inheritdoc cref="RedisPrimary.IsSharded"/>
    bool IsSharded { get; }

    /// <inheritdoc cref="RedisPrimary.ConfirmsAsync"/>
    ValueTask<bool> ConfirmsAsync(IDatabase database);

    /// <inheritdoc cref="RedisPrimary.LogTo"/>
    void LogTo(ILogger log);

    /// <inheritdoc cref="RedisPrimary.Doubt"/>
    void Doubt();
}
