using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Tests.Server.Remote;

/// <summary>The network between a client and a server of the test. It can make the server look frozen or crashed.</summary>
internal sealed class FaultyLink : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Take());
    private readonly CancellationTokenSource _cut = new();
    private readonly ConcurrentQueue<string> _chunks = new();
    private readonly Task _accepting;
    private volatile TaskCompletionSource? _frozen;
    private volatile bool _passesRequests;

    public FaultyLink(Uri server)
    {
        _listener.Start();
        Address = $"http://{_listener.LocalEndpoint}";
        _accepting = AcceptAsync(server.Port);
    }

    public string Address { get; }

    /// <summary>Whether either side has sent a text.</summary>
    public bool HasCarried(string text) => string.Concat(_chunks).Contains(text, StringComparison.Ordinal);

    /// <summary>Accepts connections, but passes nothing on.</summary>
    public void Freeze() => _frozen = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Passes on requests, but no answers.</summary>
    public void FreezeAnswers()
    {
        _passesRequests = true;
        Freeze();
    }

    public void Thaw() => _frozen?.SetResult();

    /// <summary>Drops all connections, and refuses new ones.</summary>
    public async Task CutAsync()
    {
        _listener.Dispose();
        await _cut.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync() => await CutAsync();

    private async Task AcceptAsync(int port)
    {
        var open = new List<Task>();
        try
        {
            while (true)
            {
                open.Add(PassOnAsync(await _listener.AcceptTcpClientAsync(_cut.Token), port));
            }
        }
        finally
        {
            await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PassOnAsync(TcpClient accepted, int port)
    {
        using TcpClient client = accepted, server = new();
        await server.ConnectAsync(IPAddress.Loopback, port, _cut.Token);
        var requests = CopyAsync(client.GetStream(), server.GetStream(), () => _passesRequests ? null : _frozen);
        var answers = CopyAsync(server.GetStream(), client.GetStream(), () => _frozen);
        await Task.WhenAny(requests, answers);
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to, Func<TaskCompletionSource?> frozen)
    {
        var buffer = new byte[16 * 1024];
        while (await from.ReadAsync(buffer, _cut.Token) is > 0 and var read)
        {
            _chunks.Enqueue(Encoding.Latin1.GetString(buffer, 0, read));
            await (frozen()?.Task ?? Task.CompletedTask).WaitAsync(_cut.Token);
            await to.WriteAsync(buffer.AsMemory(0, read), _cut.Token);
        }
    }
}
