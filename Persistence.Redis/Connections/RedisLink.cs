using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Runs commands on the primary of Redis, and explains their failures. The client pipelines concurrent ones. Safe for concurrent use.</summary>
internal sealed class RedisLink(RedisAddress address, IRedisConnection primary, string unusedKey) : IAsyncDisposable
{
    public RedisAddress Address => address;

    /// <summary>A key of Throttle's that never exists.</summary>
    public string UnusedKey => unusedKey;

    /// <inheritdoc cref="RedisPrimary.IsSharded"/>
    public bool IsSharded => primary.IsSharded;

    /// <param name="address">The store.</param>
    /// <param name="unusedKey">A key of Throttle's that never exists.</param>
    /// <exception cref="IOException">Redis cannot be reached, or refuses.</exception>
    public static async Task<RedisLink> OpenAsync(RedisAddress address, string unusedKey)
    {
        RedisLink link;
        try
        {
            link = new(address, await RedisPrimary.ConnectAsync(address, unusedKey).ConfigureAwait(false), unusedKey);
        }
        catch (Exception e) when (RedisErrors.IsOfRedis(e))
        {
            throw Explain(address, e);
        }

        try
        {
            await link.CheckUnreportedRightsAsync().ConfigureAwait(false);
            return link;
        }
        catch
        {
            await link.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <exception cref="IOException">A right is missing, without which calls would hang, or go to another database.</exception>
    public async Task CheckUnreportedRightsAsync()
    {
        var missing = await RunAsync(database => RedisRights.FindUnreportedAsync(database, unusedKey)).ConfigureAwait(false);
        if (missing.Contains("SELECT"))
        {
            throw address.Failure(
                "its user may not run SELECT, so Redis would use database 0; grant SELECT, or name database 0 if your data is there",
                isRefusal: true);
        }

        if (missing.Length > 0)
        {
            throw Refuse(missing);
        }
    }

    /// <inheritdoc cref="RedisPrimary.LogTo"/>
    public void LogTo(ILogger log) => primary.LogTo(log);

    /// <exception cref="IOException">The command has failed, or its outcome is unknown.</exception>
    public async Task<T> RunAsync<T>(Func<IDatabase, Task<T>> command)
    {
        try
        {
            var database = await primary.Database.ConfigureAwait(false);
            var answer = await command(database).ConfigureAwait(false);
            return await primary.ConfirmsAsync(database).ConfigureAwait(false) ? answer : throw address.Failure("Sentinel is replacing the primary");
        }
        catch (Exception e) when (RedisErrors.IsOfRedis(e))
        {
            if (RedisErrors.SuggestsNewPrimary(e))
            {
                primary.Doubt();
            }

            if (RedisErrors.HidesCommand(e) && await FindMissingRightsAsync().ConfigureAwait(false) is [_, ..] missing)
            {
                throw Refuse(missing);
            }

            throw Explain(address, e);
        }
    }

    /// <summary>Runs a script on one key.</summary>
    /// <inheritdoc cref="RunAsync{T}" path="/exception"/>
    public Task<RedisResult> EvaluateAsync(string script, string key, params RedisValue[] values) =>
        RunAsync(database => database.ScriptEvaluateAsync(script, new RedisKey[] { key }, values, CommandFlags.DemandMaster));

    /// <summary>Returns those of the commands that the user may not run.</summary>
    public Task<string[]> FindMissingAsync(params string[] commands) =>
        RunAsync(database => RedisRights.FindMissingAsync(database, unusedKey, commands));

    /// <summary>Returns the failure that names commands which the user may not run.</summary>
    public IOException Refuse(string[] commands) =>
        address.Failure(
            $"its user lacks a right that Throttle needs on the keys that start with the service id; grant {string.Join(" and ", commands)}",
            isRefusal: true);

    public ValueTask DisposeAsync() => primary.DisposeAsync();

    private async Task<string[]> FindMissingRightsAsync()
    {
        var opening = primary.Database;
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!opening.IsCompletedSuccessfully)
        {
            return [];
        }

        var database = await opening.ConfigureAwait(false);
        return await RedisRights.FindMissingAsync(database, unusedKey, RedisRights.OfScripts).ConfigureAwait(false);
    }

    private static IOException Explain(RedisAddress address, Exception e) => e switch
    {
        _ when RedisErrors.LacksDatabase(e) => address.Failure("it has no database of that number", isRefusal: true),
        RedisConnectionException { FailureType: ConnectionFailureType.AuthenticationFailure } =>
            address.Failure($"authentication failed; check {LoginOf(address.Options)}", isRefusal: true),

        // The client does not tell why a connection that has worked cannot be opened again.
        RedisConnectionException when !string.IsNullOrEmpty(address.Options.Password) =>
            address.Failure("there is no connection to a primary; it is down, or no longer takes the password"),
        RedisConnectionException or ObjectDisposedException => address.Failure("there is no connection to a primary"),
        TimeoutException => address.Failure("it does not answer"),
        _ when RedisErrors.IsForbidden(e) => address.Failure($"its user lacks a right that Throttle needs ({TextOf(e)})", isRefusal: true),
        _ => address.Failure(TextOf(e)),
    };

    // The client does not tell a wrong password from an untrusted certificate.
    private static string LoginOf(ConfigurationOptions options) => "the user and the password"
        + (string.IsNullOrEmpty(options.ServiceName) ? "" : ", also sentinelUser and sentinelPassword")
        + (options.Ssl ? ", and the TLS certificate, whose authority SSL_CERT_FILE can name" : "");

    private static string TextOf(Exception e) => e.Message.Split(["\r", "\n", " script: "], StringSplitOptions.None)[0];
}
