using StackExchange.Redis;
using Throttle.Server.Hosting;

namespace Throttle.Silo.Stores;

/// <summary>Runs commands on Redis. The client pipelines concurrent ones. Safe for concurrent use.</summary>
internal sealed class RedisLink(RedisAddress address, IConnectionMultiplexer redis) : IAsyncDisposable
{
    public RedisAddress Address => address;

    /// <exception cref="IOException">Redis cannot be reached, or refuses.</exception>
    public static async Task<RedisLink> OpenAsync(RedisAddress address)
    {
        try
        {
            return new(address, await ConnectionMultiplexer.ConnectAsync(address.Options.Clone()).ConfigureAwait(false));
        }
        catch (Exception e) when (IsOfRedis(e))
        {
            throw Explain(address, e);
        }
    }

    /// <exception cref="IOException">The command has failed, or its outcome is unknown.</exception>
    public async Task<T> RunAsync<T>(Func<IDatabase, Task<T>> command)
    {
        try
        {
            return await command(redis.GetDatabase()).ConfigureAwait(false);
        }
        catch (Exception e) when (IsOfRedis(e))
        {
            throw Explain(address, e);
        }
    }

    /// <summary>Runs a script on one key.</summary>
    /// <inheritdoc cref="RunAsync{T}" path="/exception"/>
    public Task<RedisResult> EvaluateAsync(string script, string key, params RedisValue[] values) =>
        RunAsync(database => database.ScriptEvaluateAsync(script, new RedisKey[] { key }, values, CommandFlags.DemandMaster));

    public ValueTask DisposeAsync() => redis.DisposeAsync();

    private static bool IsOfRedis(Exception e) => e is RedisException or RedisCommandException or TimeoutException;

    private static IOException Explain(StoreAddress address, Exception e) => e switch
    {
        RedisConnectionException { FailureType: ConnectionFailureType.AuthenticationFailure } =>
            address.Failure("authentication failed; check the user, the password and the TLS certificate", isRefusal: true),
        RedisConnectionException => address.Failure("there is no connection"),
        TimeoutException => address.Failure("it does not answer"),
        _ => address.Failure(Errors.FirstLine(e).Split(" script: ")[0]),
    };
}
