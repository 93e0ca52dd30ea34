using StackExchange.Redis;

namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>Copies the hashes of a Redis server to and from a file. Unlike a dump, the file suits every version of Redis.</summary>
internal static class RedisRecords
{
    public static async Task SaveAsync(string address, string path)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(address);
        var records = new Dictionary<string, Dictionary<string, byte[]>>();
        await foreach (var key in redis.GetServers()[0].KeysAsync())
        {
            // Orleans' list of members names the machine and its ports, and holds nothing of Throttle's.
            if (!key.ToString().Contains("/members/", StringComparison.Ordinal))
            {
                var fields = await redis.GetDatabase().HashGetAllAsync(key);
                records[key.ToString()] = fields.ToDictionary(field => field.Name.ToString(), field => (byte[])field.Value!);
            }
        }

        FixtureFiles.Write(path, records);
    }

    public static async Task LoadAsync(string address, string path)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(address);
        foreach (var (key, fields) in FixtureFiles.Read<Dictionary<string, byte[]>>(path))
        {
            await redis.GetDatabase().HashSetAsync(key, [.. fields.Select(field => new HashEntry(field.Key, field.Value))]);
        }
    }
}
