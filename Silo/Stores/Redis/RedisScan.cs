using System.Globalization;
using System.Text;
using StackExchange.Redis;

namespace Throttle.Silo.Stores;

/// <summary>Lists the keys of Redis, one primary after the other.</summary>
internal sealed class RedisScan(RedisLink link)
{
    /// <summary>Returns the pattern that matches only this text.</summary>
    public static string Escape(string text) =>
        text.Aggregate(new StringBuilder(), (escaped, c) => (c is '*' or '?' or '[' or ']' or '\\' ? escaped.Append('\\') : escaped).Append(c)).ToString();

    /// <summary>A cursor is the id of a node in Redis Cluster, a dot, and the cursor of that node.</summary>
    public async Task<(string[] Keys, string? Next)> ReadPageAsync(string pattern, string? cursor, int count)
    {
        var shards = await link.RunAsync(database => ShardsAsync(database.Multiplexer)).ConfigureAwait(false);
        var parts = cursor?.Split('.') ?? [shards[0].Id, "0"];
        var at = Array.FindIndex(shards, shard => shard.Id == parts[0]);
        if (at < 0 || parts.Length != 2 || !ulong.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            throw new FormatException("The cursor belongs to another list, or Redis has changed its primaries since.");
        }

        object[] arguments = [parts[1], "MATCH", pattern, "COUNT", count];
        var page = await link.RunAsync(database => shards[at].Server is { } server
            ? server.ExecuteAsync(0, "SCAN", arguments)
            : database.ExecuteAsync("SCAN", arguments, CommandFlags.DemandMaster)).ConfigureAwait(false);
        var next = (string)page[0]!;
        return ((string[])page[1]!, next != "0" ? $"{parts[0]}.{next}" : at + 1 < shards.Length ? $"{shards[at + 1].Id}.0" : null);
    }

    private static async Task<(string Id, IServer? Server)[]> ShardsAsync(IConnectionMultiplexer redis)
    {
        if (redis.GetServers().Where(server => server.ServerType == ServerType.Cluster).MaxBy(server => server.IsConnected) is not { } any)
        {
            return [("r", null)];
        }

        var cluster = await any.ClusterNodesAsync().ConfigureAwait(false);
        return [.. cluster!.Nodes.Where(node => !node.IsReplica && node.Slots.Count > 0)
            .OrderBy(node => node.Slots[0].From)
            .Select(node => (node.NodeId, (IServer?)redis.GetServer(node.EndPoint!)))];
    }
}
