using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Testing;

/// <summary>Passes connections on to another port, and keeps every byte, as somebody on the network could.</summary>
public sealed class RecordingRelay : IAsyncDisposable
{
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly MemoryStream _bytes = new();
    private readonly Task _accepting;

    /// <summary>Starts it.</summary>
    /// <param name="port">The port on which it listens.</param>
    public RecordingRelay(int port)
    {
        (Port, _listener) = (port, new(IPAddress.Loopback, port));
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>The port on which it listens.</summary>
    public int Port { get; }

    /// <summary>The address to which it passes new connections on.</summary>
    public IPEndPoint Target { get; set; } = new(IPAddress.Loopback, FreePorts.Take());

    /// <summary>The number of bytes so far, in both directions.</summary>
    public long Length
    {
        get
        {
            lock (_bytes)
            {
                return _bytes.Length;
            }
        }
    }

    /// <summary>Whether a text was readable so far.</summary>
    public bool Contains(string text)
    {
        lock (_bytes)
        {
            return _bytes.GetBuffer().AsSpan(0, (int)_bytes.Length).IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        var open = new List<Task>();
        try
        {
            while (true)
            {
                open.Add(PassOnAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
            }
        }
        finally
        {
            await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PassOnAsync(TcpClient from)
    {
        using var to = new TcpClient();
        using (from)
        {
            await to.ConnectAsync(Target, _stop.Token);
            await Task.WhenAny(CopyAsync(from.GetStream(), to.GetStream()), CopyAsync(to.GetStream(), from.GetStream()));
        }
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReadAsync(buffer, _stop.Token) is > 0 and var read)
        {
            lock (_bytes)
            {
                _bytes.Write(buffer, 0, read);
            }

            await to.WriteAsync(buffer.AsMemory(0, read), _stop.Token);
        }
    }
}
