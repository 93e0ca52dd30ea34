using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary><c>THROTTLE.ACQUIRE</c>. Each command has its own connection, because a waiting one would hold up those behind it.</summary>
internal sealed class RespWay(TableHosts hosts) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        var reply = await AskAsync(["THROTTLE.ACQUIRE", .. ArgumentsOf(caller)]);
        var answer = reply.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
        if (answer["allowed"] == "1")
        {
            var delay = TimeSpan.FromMilliseconds(Number(answer["delay-ms"]));
            var lease = answer.GetValueOrDefault("lease");
            await hosts.Handler.ObeyAsync(caller, delay, lease, held => AskAsync(["THROTTLE.RETURN", "LEASE", held]));
        }
    }

    private static string[] ArgumentsOf(Caller caller)
    {
        if (caller.Rule is { } rule)
        {
            return [rule, caller.User];
        }

        var attributes = caller.Attributes.SelectMany(attribute => new[] { attribute.Name, attribute.Value });
        return ["ATTR", .. attributes, "WAIT", $"{caller.MaxWait.TotalMilliseconds}"];
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>Reads one reply, with the items of an array as a flat list. No text in it has a line break.</summary>
    private static async Task<List<string>> ReadAsync(StreamReader reader)
    {
        var line = await reader.ReadLineAsync() ?? throw new EndOfStreamException();
        switch (line)
        {
            case "$-1":
                return [""];
            case [':', .. var number]:
                return [number];
            case ['$', ..]:
                return [(await reader.ReadLineAsync())!];
            case ['*', .. var count]:
                var items = new List<string>();
                for (var i = 0; i < Number(count); i++)
                {
                    items.AddRange(await ReadAsync(reader));
                }

                return items;
            default:
                throw new InvalidDataException($"The server has replied '{line}'.");
        }
    }

    private async Task<List<string>> AskAsync(string[] command)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(hosts.Server.Resp);
        var arguments = string.Concat(command.Select(argument => $"${argument.Length}\r\n{argument}\r\n"));
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"*{command.Length}\r\n{arguments}"));
        using var reader = new StreamReader(connection.GetStream());
        return await ReadAsync(reader);
    }
}
