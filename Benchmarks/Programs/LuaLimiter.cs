using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>A Lua script on Redis that does the work of <see cref="TrafficRules"/>.</summary>
internal static class LuaLimiter
{
    // Takes a token from each of ARGV[1] buckets, or from none.
    private const string Script = """
        local clock = redis.call('TIME')
        local ms, levels = clock[1] * 1000 + clock[2] / 1000, {}
        for rule = 1, tonumber(ARGV[1]) do
          local kept = redis.call('HMGET', KEYS[1] .. rule, 'level', 'ms')
          levels[rule] = kept[1] and math.min(10000, kept[1] + ms - kept[2]) or 10000
          if levels[rule] < 1 then return 0 end
        end
        for rule, level in ipairs(levels) do
          redis.call('HSET', KEYS[1] .. rule, 'level', level - 1, 'ms', ms)
          redis.call('EXPIRE', KEYS[1] .. rule, 86400)
        end
        return 1
        """;

    /// <summary>Starts a Redis, and gives it the same keys as a <see cref="FilledStore"/>.</summary>
    /// <param name="servers">Owns the process.</param>
    /// <param name="fsync">The setting <c>appendfsync</c>; null for no log.</param>
    /// <param name="keys">The number of keys.</param>
    public static async Task<TrafficTarget> StartAsync(TrafficServers servers, string? fsync, long keys)
    {
        var redis = await servers.StartRedisAsync(fsync);
        var hash = await InstalledPrograms.RunAsync("redis-cli", "-p", $"{redis.RedisPort}", "script", "load", Script);
        var target = new TrafficTarget(redis, kind => ["EVALSHA", hash.Trim(), "1", ClosedLoop.Key, kind == Workload.Api ? "2" : "1"]);
        await target.LoadOf(Workload.NewKeys).RunAsync(Workload.EachStored(keys));
        return target;
    }
}
