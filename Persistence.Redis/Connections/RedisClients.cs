using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Creates clients of Redis for loops in the background. The client's own attempt to connect cannot be cancelled.</summary>
internal static class RedisClients
{
    /// <summary>Connects. After a cancellation, the client is disposed of when its attempt ends.</summary>
    public static async Task<ConnectionMultiplexer> ConnectAsync(ConfigurationOptions options, CancellationToken cancellationToken)
    {
        var connecting = ConnectionMultiplexer.ConnectAsync(options);
        try
        {
            return await connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            DisposeLaterAsync(connecting).Ignore();
            throw;
        }
    }

    /// <summary>Connects; null if that fails.</summary>
    public static async Task<ConnectionMultiplexer?> TryConnectAsync(ConfigurationOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return await ConnectAsync(options, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (RedisErrors.IsOfRedis(e))
        {
            return null;
        }
    }

    private static async Task DisposeLaterAsync(Task<ConnectionMultiplexer> connecting) =>
        await (await connecting.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
}
