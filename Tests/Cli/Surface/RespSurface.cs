using StackExchange.Redis;
using Throttle.Server.Redis;
using static System.FormattableString;

namespace Throttle.Tests.Cli.Surface;

/// <summary>Lists the commands of the Redis protocol, and the fields with which a server answers Throttle's own.</summary>
internal static class RespSurface
{
    // Keywords and answer fields are in no table, so these requests show them.
    private static readonly string[] Requests =
    [
        "throttle.acquire shared a 1 ID first",
        "throttle.acquire ATTR user b COST 1 WAIT 1 ID second",
        "throttle.acquire ATTR banned yes",
        "throttle.acquire places a",
        "throttle.peek trial a",
        "throttle.peek ATTR user b",
        "throttle.return ATTR user b COST 1 AT 1767225600",
    ];

    public static async Task<IEnumerable<string>> ReadAsync(int port)
    {
        var lines = RedisCommands.All.SelectMany(Describe).ToList();
        await using var redis = await ConnectionMultiplexer.ConnectAsync(Invariant($"127.0.0.1:{port},{Patience.OfRedis}"));
        foreach (var request in Requests)
        {
            var words = request.Split(' ');
            var answer = await redis.GetDatabase().ExecuteAsync(words[0], [.. words[1..]]);
            lines.AddRange(answer.Length < 0
                ? [$"{request} answers {answer.Resp2Type}"]
                : ((RedisResult[])answer!).Chunk(2).Select((field, i) => Invariant($"{request} answers field {i + 1}: {field[0]}")));
        }

        return lines;
    }

    private static IEnumerable<string> Describe(Throttle.Server.Redis.RedisCommand command) =>
    [
        Invariant($"{command.Name} words at least {command.MinArguments}"),
        Invariant($"{command.Name} words at most {command.MaxArguments}"),
        .. command.Subcommands.Select(name => $"{command.Name} {name}"),
    ];
}
