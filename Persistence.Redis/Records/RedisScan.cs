using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using StackExchange.Redis;
using Throttle.Grains.Storage;

namespace Throttle.Persistence.Redis;

/// <summary>Lists the keys of Redis, one primary after the other.</summary>
/// <remarks>
/// A cursor of Redis means something only to the process that gave it, and covers only the keys that stay there. So a scan notes the layout of
/// the primaries: their slots, and the connections to them. It fails when the layout changes.
/// </remarks>
internal sealed class RedisScan(RedisLink link)
{
    private const int SlotCount = 16_384;

    /// <summary>Returns the pattern that matches only this text.</summary>
    public static string Escape(string text) =>
        text.Aggregate(new StringBuilder(), (escaped, c) => (c is '*' or '?' or '[' or ']' or '\\' ? escaped.Append('\\') : escaped).Append(c)).ToString();

    /// <summary>Reads one page. A cursor has the layout, the place of a primary, and the cursor of that primary.</summary>
    /// <exception cref="FormatException">The cursor is not from Redis.</exception>
    /// <exception cref="ScanInterruptedException">The layout has changed since the first page, or is changing.</exception>
    public Task<(string[] Keys, string? Next)> ReadPageAsync(string pattern, string? cursor, int count) => link.RunAsync(async database =>
    {
        var (began, at, position) = cursor is null ? (null, 0, "0") : Parse(cursor);
        var (layout, shards) = await RequireLayoutAsync(database.Multiplexer, began).ConfigureAwait(false);
        object[] arguments = [position, "MATCH", pattern, "COUNT", count];
        var page = await (shards[at] is { } server
            ? server.ExecuteAsync(0, "SCAN", arguments)
            : database.ExecuteAsync("SCAN", arguments, CommandFlags.DemandMaster)).ConfigureAwait(false);

        position = (string)page[0]!;
        at += position == "0" ? 1 : 0;
        if (at == shards.Length)
        {
            await RequireLayoutAsync(database.Multiplexer, layout).ConfigureAwait(false);
        }

        return ((string[])page[1]!, at == shards.Length ? null : FormattableString.Invariant($"{layout}.{at}.{position}"));
    });

    private static (string? Layout, int At, string Position) Parse(string cursor) =>
        cursor.Split('.') is [var layout, var at, var position] && ushort.TryParse(at, NumberStyles.None, CultureInfo.InvariantCulture, out var place)
            ? (layout, place, position)
            : throw new FormatException("The cursor belongs to another list.");

    private static string NameOf(IServer server) => FormattableString.Invariant($"{server.EndPoint} {server.GetCounters().Interactive.SocketCount}");

    /// <summary>Returns a text for each primary of Redis Cluster; null while a slot moves. Only a node itself knows that one of its slots does.</summary>
    private static async Task<(IServer? Server, string Text)[]?> ShardsOfAsync(IConnectionMultiplexer redis, IServer any)
    {
        var cluster = await any.ClusterNodesAsync().ConfigureAwait(false);
        var shards = await Task.WhenAll(cluster!.Nodes.Where(node => !node.IsReplica && node.Slots.Count > 0).OrderBy(node => node.Slots[0].From).Select(async node =>
        {
            var server = redis.GetServer(node.EndPoint!);
            return (Server: server, Own: (await server.ClusterNodesAsync().ConfigureAwait(false))!.Nodes.First(other => other.IsMyself));
        })).ConfigureAwait(false);

        // After eight fields, a line lists the slots. One that is moving stands in brackets.
        var slots = Array.ConvertAll(shards, shard => string.Join(' ', shard.Own.Raw.Split(' ').Skip(8)));
        var owned = shards.Sum(shard => shard.Own.Slots.Sum(range => range.To - range.From + 1));
        return owned != SlotCount || Array.Exists(slots, text => text.Contains('[', StringComparison.Ordinal))
            ? null
            : [.. shards.Zip(slots, (shard, text) => ((IServer?)shard.Server, $"{NameOf(shard.Server)} {text}"))];
    }

    private async Task<(string Layout, IServer?[] Shards)> RequireLayoutAsync(IConnectionMultiplexer redis, string? expected)
    {
        var servers = redis.GetServers();
        var shards = servers.Where(server => server.ServerType == ServerType.Cluster).MaxBy(server => server.IsConnected) is { } any
            ? await ShardsOfAsync(redis, any).ConfigureAwait(false)
            : [(null, string.Join(',', servers.Where(server => !server.IsReplica && server.IsConnected).Select(NameOf).Order(StringComparer.Ordinal)))];
        var text = FormattableString.Invariant($"{RuntimeHelpers.GetHashCode(redis)} {string.Join('\n', (shards ?? []).Select(shard => shard.Text))}");
        var layout = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8);
        return shards is not null && (expected ?? layout) == layout
            ? (layout, Array.ConvertAll(shards, shard => shard.Server))
            : throw new ScanInterruptedException(
                $"{link.Address} is moving slots, or has changed a primary, so that a scan could miss records. Try again when the reshard or failover is over.");
    }
}
