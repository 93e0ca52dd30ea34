using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>
/// Finds the commands that the user of Redis may not run. Before version 7.2, an error within a script does not name them.
/// </summary>
internal static class RedisRights
{
    // Redis checks the right before it counts the fields, so a field without a value writes nothing.
    private static readonly Dictionary<string, object[]> Arguments = new(StringComparer.Ordinal)
    {
        ["HGET"] = ["data"],
        ["HMGET"] = ["data"],
        ["HGETALL"] = [],
        ["HSET"] = ["etag", "", "data"],
        ["HMSET"] = ["etag", "", "data"],
        ["HSTRLEN"] = ["data"],
        ["HDEL"] = ["data"],
        ["DEL"] = [],
    };

    /// <summary>The commands that Throttle's own scripts run.</summary>
    public static string[] OfScripts { get; } = ["HGET", "HMGET", "HGETALL", "HSET", "HSTRLEN", "HDEL", "DEL"];

    /// <param name="database">The database.</param>
    /// <param name="unusedKey">A key of Throttle's that never exists.</param>
    /// <param name="commands">The commands to try.</param>
    public static async Task<string[]> FindMissingAsync(IDatabase database, string unusedKey, params string[] commands)
    {
        var tries = Array.ConvertAll(commands, command => TryAsync(database, unusedKey, command));
        await Task.WhenAll(tries).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. commands.Where((_, i) => tries[i].Exception?.InnerException is { } e && RedisErrors.IsForbidden(e))];
    }

    /// <summary>Returns the missing rights that the client would not report. Without SELECT, it silently uses database 0.</summary>
    public static async Task<string[]> FindUnreportedAsync(IDatabase database, string unusedKey)
    {
        string[] commands = database.Database == 0 ? ["SCRIPT", "EVALSHA"] : ["SCRIPT", "EVALSHA", "SELECT"];
        var missing = await FindMissingAsync(database, unusedKey, commands).ConfigureAwait(false);

        // If the client cannot load a script, it sends the text each time.
        return missing.Contains("SCRIPT") ? [.. missing.Except(["SCRIPT", "EVALSHA"])] : missing;
    }

    private static async Task TryAsync(IDatabase database, RedisKey key, string command)
    {
        object[] arguments = command switch
        {
            "EVAL" => ["return 0", 1, key],
            "EVALSHA" => [new string('0', 40), 1, key],
            "SCRIPT" => ["LOAD", "return 0"],
            "SELECT" => [database.Database],
            _ => [key, .. Arguments[command]],
        };
        await database.ExecuteAsync(command, arguments, CommandFlags.DemandMaster).ConfigureAwait(false);
    }
}
