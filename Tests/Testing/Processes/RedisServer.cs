using System.Net.Sockets;
using System.Text;

namespace Throttle.Testing;

/// <summary>A Redis of the test's own, in memory, on a free port.</summary>
public sealed class RedisServer : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string[] _options;
    private TestProcess? _process;

    private RedisServer(string[] options) => _options = options;

    /// <summary>The installed program; null where there is none.</summary>
    public static string? Program { get; } = Programs.Find("redis-server");

    /// <summary>The reason why tests with Redis are skipped; null where it is installed.</summary>
    public static string? Missing => Program is null ? "redis-server is not installed." : null;

    /// <summary>The port on 127.0.0.1.</summary>
    public int Port { get; } = FreePorts.Take();

    /// <summary>The address with the time-outs of tests, as clients take it.</summary>
    public string ConnectionString => FormattableString.Invariant($"127.0.0.1:{Port},{Patience.OfRedis}");

    /// <summary>Starts it, and returns once it answers.</summary>
    /// <param name="options">Further options of redis-server.</param>
    public static async Task<RedisServer> StartAsync(params string[] options)
    {
        var server = new RedisServer(options);
        try
        {
            await server.StartAgainAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts it after <see cref="StopAsync"/>, on its port, but without its data.</summary>
    public Task StartAgainAsync()
    {
        // Sentinel needs a file that it can rewrite.
        var settings = _folder.Write("redis.conf", FormattableString.Invariant($"port {Port}\nbind 127.0.0.1\nsave \"\"\n"));
        _process = TestProcess.StartIn(_folder.Root, Program!, [settings, .. _options]);
        return Eventually.IsTrueAsync(AnswersAsync, "Redis answers PING");
    }

    /// <summary>Kills it.</summary>
    public async Task StopAsync()
    {
        await using var process = _process;
        _process = null;
    }

    /// <summary>Sends inline commands, and returns the answers in RESP.</summary>
    public async Task<string> TellAsync(string command)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", Port);
        using var reader = new StreamReader(client.GetStream());
        await reader.BaseStream.WriteAsync(Encoding.UTF8.GetBytes($"{command}\r\n"));
        client.Client.Shutdown(SocketShutdown.Send);
        return await reader.ReadToEndAsync();
    }

    /// <summary>Repeats a command until its answer contains a text.</summary>
    public Task WaitForAsync(string command, string text) =>
        Eventually.IsTrueAsync(async () => (await TellAsync(command)).Contains(text, StringComparison.Ordinal), $"{command} answers {text}");

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }

    private async Task<bool> AnswersAsync()
    {
        Assert.False(_process!.HasExited, $"Redis has ended. It printed:\n{_process.Printed}");
        try
        {
            return (await TellAsync("PING")).StartsWith("+PONG", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return false;
        }
    }
}
