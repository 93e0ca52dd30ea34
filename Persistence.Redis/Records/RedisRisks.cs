using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Finds the settings of Redis that let a server start, but make it lose data or fail later.</summary>
internal static class RedisRisks
{
    private const string NeedsAdmin = "Expiry, lists and erasure fail on Redis Cluster, unless the multiplexer has allowAdmin=true.";
    private const string NeedsLog =
        "Redis has appendonly off, so its crash loses purchases and queued work; use appendonly yes and appendfsync always.";

    /// <summary>Returns the warnings, which name no address; null if there are none.</summary>
    /// <param name="link">The store.</param>
    /// <param name="mustBeDurable">Whether to warn of a Redis that keeps no log of its writes.</param>
    public static Task<string?> FindAsync(RedisLink link, bool mustBeDurable) => link.RunAsync(async database =>
    {
        var primaries = Array.FindAll(database.Multiplexer.GetServers(), server => server.IsConnected && !server.IsReplica);
        List<string> missing = await MayScanAsync(primaries, database).ConfigureAwait(false) ? [] : ["SCAN"];
        missing.AddRange(await RedisRights.FindMissingAsync(database, link.UnusedKey, "DEL", "HDEL", "HSTRLEN").ConfigureAwait(false));
        var policy = Array.Find(await AskAsync(primaries, "memory", "maxmemory_policy").ConfigureAwait(false), Evicts);
        var logs = await AskAsync(mustBeDurable ? primaries : [], "persistence", "aof_enabled").ConfigureAwait(false);
        string?[] warnings =
        [
            missing.Count == 0 ? null : $"The user of Redis may not run {string.Join(" and ", missing)}, so expiry, lists or erasure fail; grant that right.",
            policy is null ? null : $"Redis has the maxmemory-policy {policy}, so it can evict balances and rules; use noeviction.",
            logs.Contains("0") ? NeedsLog : null,
            await MayListNodesAsync(primaries).ConfigureAwait(false) ? null : NeedsAdmin,
        ];
        return string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } all ? all : null;
    });

    private static async Task<bool> MayScanAsync(IServer[] primaries, IDatabase database)
    {
        Task scanning = Task.WhenAll(primaries.Take(1).Select(server => server.ExecuteAsync(database.Database, "SCAN", [0, "COUNT", 1])));
        await scanning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return scanning.Exception?.InnerException is not { } e || !RedisErrors.IsForbidden(e);
    }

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

    /// <summary>
    /// Returns one value of each server's INFO, or null if the user may not ask. Providers often remove CONFIG, but seldom INFO.
    /// </summary>
    private static Task<string?[]> AskAsync(IServer[] servers, string section, string name) => Task.WhenAll(servers.Select(async server =>
    {
        try
        {
            var lines = (await ReadInfoAsync(server, section).ConfigureAwait(false) ?? "").Split('\n', StringSplitOptions.TrimEntries);
            return Array.Find(lines, line => line.StartsWith($"{name}:", StringComparison.Ordinal))?[(name.Length + 1)..];
        }
        catch (Exception e) when (e is RedisCommandException or RedisServerException)
        {
            return null;
        }
    }));

    private static async Task<string?> ReadInfoAsync(IServer server, string section)
    {
        try
        {
            return await server.InfoRawAsync(section).ConfigureAwait(false);
        }
        catch (RedisCommandException)
        {
            // Without allowAdmin, the application's multiplexer sends INFO only within a script.
            return (string?)await server.ExecuteAsync(0, "EVAL", ["return redis.call('INFO', ARGV[1])", 0, section]).ConfigureAwait(false);
        }
    }
}
