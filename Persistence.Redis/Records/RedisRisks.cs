using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Finds the settings of Redis that let a server start, but make it lose data or fail later.</summary>
internal static class RedisRisks
{
    private const string NeedsAdmin = "Expiry, lists and erasure fail on Redis Cluster, unless the multiplexer has allowAdmin=true.";

    /// <summary>Returns the warnings, which name no address; null if there are none.</summary>
    /// <param name="link">The store.</param>
    /// <param name="unusedKey">A key of Throttle's that never exists.</param>
    public static Task<string?> FindAsync(RedisLink link, string unusedKey) => link.RunAsync(async database =>
    {
        var primaries = Array.FindAll(database.Multiplexer.GetServers(), server => server.IsConnected && !server.IsReplica);
        RedisKey key = unusedKey;
        (string Name, Task Running)[] commands =
        [
            .. primaries.Take(1).Select(server => ("SCAN", (Task)server.ExecuteAsync(database.Database, "SCAN", [0, "COUNT", 1]))),
            ("DEL", database.ExecuteAsync("DEL", key)),
            ("HDEL", database.HashDeleteAsync(key, "data")),
            ("HSTRLEN", database.HashStringLengthAsync(key, "data")),
        ];
        await Task.WhenAll(commands.Select(command => command.Running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var missing = commands.Where(command => command.Running.Exception?.InnerException is { } e && RedisErrors.IsForbidden(e)).Select(command => command.Name).ToList();
        var policy = Array.Find(await Task.WhenAll(primaries.Select(PolicyOfAsync)).ConfigureAwait(false), Evicts);
        string?[] warnings =
        [
            missing.Count == 0 ? null : $"The user of Redis may not run {string.Join(" and ", missing)}, so expiry, lists or erasure fail; grant that right.",
            policy is null ? null : $"Redis has the maxmemory-policy {policy}, so it can evict balances and rules; use noeviction.",
            await MayListNodesAsync(primaries).ConfigureAwait(false) ? null : NeedsAdmin,
        ];
        return string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } all ? all : null;
    });

    private static async Task<bool> MayListNodesAsync(IServer[] primaries)
    {
        if (primaries is not [{ ServerType: ServerType.Cluster } first, ..])
        {
            return true;
        }

        var listing = ListAsync();
        await listing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return listing.Exception?.InnerException is not RedisCommandException;

        async Task ListAsync() => await first.ClusterNodesAsync().ConfigureAwait(false);
    }

    // The other policies evict only keys with a time to live, which Throttle never sets.
    private static bool Evicts(string? policy) => policy?.StartsWith("allkeys-", StringComparison.Ordinal) == true;

    /// <summary>Returns null if the user may not ask. Providers often remove CONFIG, but seldom INFO.</summary>
    private static async Task<string?> PolicyOfAsync(IServer server)
    {
        try
        {
            return (await server.InfoAsync("memory").ConfigureAwait(false)).SelectMany(section => section).FirstOrDefault(pair => pair.Key == "maxmemory_policy").Value;
        }
        catch (Exception e) when (e is RedisCommandException || RedisErrors.IsForbidden(e))
        {
            return null;
        }
    }
}
