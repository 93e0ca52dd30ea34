using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Throttle.Tests.Harness.Programs;

/// <summary>A server in a process of its own, which ends together with this one.</summary>
internal sealed class ServerProcess : IDisposable
{
    private static readonly TimeSpan MostToStart = TimeSpan.FromMinutes(10);
    private readonly Process _process;

    private readonly Task<string[]> _printed;
    private volatile bool _isEndExpected;

    private ServerProcess(string[] command)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
        _process = Process.Start(start)!;
        AppDomain.CurrentDomain.ProcessExit += OnExit;

        // Read all output, so that the server never blocks on a full pipe.
        _printed = Task.WhenAll(_process.StandardOutput.ReadToEndAsync(), _process.StandardError.ReadToEndAsync());
        _ = ReportEndAsync();
    }

    /// <summary>Starts a program, and waits until it listens on a port.</summary>
    /// <param name="port">The port on 127.0.0.1 that opens when the program is ready.</param>
    /// <param name="command">The program and its arguments.</param>
    public static Task<ServerProcess> StartAsync(int port, params string[] command) => StartAsync(new IPEndPoint(IPAddress.Loopback, port), command);

    /// <inheritdoc cref="StartAsync(int, string[])"/>
    public static async Task<ServerProcess> StartAsync(IPEndPoint endpoint, params string[] command)
    {
        var server = Launch(command);
        try
        {
            await server.WaitUntilReadyAsync(endpoint);
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>Starts a program, and does not wait until it is ready.</summary>
    public static ServerProcess Launch(params string[] command) => new(command);

    /// <summary>Waits until the program listens.</summary>
    /// <exception cref="InvalidOperationException">It ended before, or took too long. The message has what it printed.</exception>
    public async Task WaitUntilReadyAsync(IPEndPoint endpoint)
    {
        var started = Stopwatch.GetTimestamp();
        while (!await AnswersAsync(endpoint))
        {
            if (_process.HasExited || Stopwatch.GetElapsedTime(started) > MostToStart)
            {
                _process.Kill(entireProcessTree: true);
                throw new InvalidOperationException($"The program was not ready on {endpoint}. It printed: {string.Concat(await _printed)}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        }
    }

    /// <summary>The process id.</summary>
    public int Id => _process.Id;

    /// <summary>Formats a number as an argument.</summary>
    public static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Sends a signal of Linux to the process.</summary>
    public void Send(int signal)
    {
        _isEndExpected = true;
        _ = Kill(_process.Id, signal);
    }

    /// <summary>Whether the process has ended.</summary>
    public bool HasEnded => _process.HasExited;

    /// <summary>Waits until the process has ended.</summary>
    public Task WaitForExitAsync() => _process.WaitForExitAsync();

    public int ExitCode => _process.ExitCode;

    /// <summary>Waits for the end of the program, and gives its standard output and standard error.</summary>
    public async Task<string> ReadOutputAsync() => string.Concat(await _printed);

    /// <inheritdoc/>
    public void Dispose()
    {
        _isEndExpected = true;
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }

    private static async Task<bool> AnswersAsync(IPEndPoint endpoint)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(endpoint);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int process, int signal);

    /// <summary>Tells when the program ends by itself, and what it printed.</summary>
    private async Task ReportEndAsync()
    {
        var printed = string.Concat(await _printed);
        if (!_isEndExpected)
        {
            await _process.WaitForExitAsync();
            await Console.Error.WriteLineAsync($"The program {_process.StartInfo.FileName} {string.Join(' ', _process.StartInfo.ArgumentList)} has ended with the code {_process.ExitCode}. It printed: {printed}");
        }
    }

    private void OnExit(object? sender, EventArgs e) => Dispose();
}
