using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using Throttle.Remote.Protocol;

namespace Throttle.Remote.Asking;

/// <summary>
/// One stream of requests and answers. Requests leave in the order in which they were made; those that are made while another is written leave
/// together. A stream that is full, or whose server stops or is silent, takes no more requests, and ends after its last answer.
/// </summary>
internal sealed class AskStream : IDisposable
{
    private const int MaxUnflushed = 100;

    // To a proxy, a stream is one request body, and nginx allows 1 MiB by default. The rest is for pings during the longest wait.
    private const int MaxBytes = 896 * 1024;

    // The frame and the numbers of a message, and two more messages that may cancel and abandon it.
    private const int OverheadBytes = 40;

    private readonly AsyncDuplexStreamingCall<AcquireEachRequest, AcquireEachResponse> _call;
    private readonly AskSettings _settings;
    private readonly ConcurrentDictionary<ulong, PendingAsk> _open = new();
    private readonly Channel<AcquireEachRequest> _unsent = Channel.CreateUnbounded<AcquireEachRequest>(new() { SingleReader = true });
    private readonly PendingAsk _greeting = new(new(), 0);
    private readonly SilenceWatch _silence;
    private readonly ITimer _keepAlive;

    // A failed request wakes its caller. That caller must not confirm it, or end the stream, before 'abandon' is queued.
    private readonly Lock _abandoning = new();
    private ulong _last;
    private ulong _oldestOpen = 1;
    private long _bytes;
    private bool _isUsed;
    private volatile bool _isClosing;
    private volatile bool _hasAbandoned;

    /// <summary>Opens a stream, and pings its server.</summary>
    /// <param name="server">The server.</param>
    /// <param name="settings">The settings of the client.</param>
    /// <param name="onSilent">Called if the server has not answered for about a time-out.</param>
    /// <param name="disposed">Ends the stream.</param>
    public AskStream(ServerChannel server, AskSettings settings, Action<AskStream> onSilent, CancellationToken disposed)
    {
        (Server, _settings, _call) = (server, settings, server.Client.AcquireEach(settings.Headers(), cancellationToken: disposed));
        _silence = new(settings, Ping, () => onSilent(this), GiveUp);
        _keepAlive = settings.Time.CreateTimer(_ => Ping(), null, settings.KeepAliveInterval, settings.KeepAliveInterval);
        TrySend(_greeting);
        _ = SendAsync();
        _ = ReceiveAsync();
    }

    public ServerChannel Server { get; }

    /// <summary>Completes when the server has answered the first ping, or with an <see cref="RpcException"/>.</summary>
    public Task Ready => _greeting.Task;

    /// <summary>Whether the stream takes requests.</summary>
    public bool IsOpen => !_isClosing;

    /// <summary>Whether the server has announced its stop, after which it cuts waits short.</summary>
    public bool IsServerStopping { get; private set; }

    /// <summary>Whether the stream has carried all that a proxy allows, which says nothing against its server.</summary>
    public bool IsFull => Volatile.Read(ref _bytes) > MaxBytes;

    /// <summary>Sends a request under a new number, unless the stream takes no more. One caller at a time.</summary>
    public bool TryAsk(PendingAsk ask)
    {
        // The first request may have any size.
        if (_isClosing || (Interlocked.Add(ref _bytes, ask.Bytes + OverheadBytes) > MaxBytes && _isUsed))
        {
            Retire();
            return false;
        }

        _isUsed = true;
        return TrySend(ask);
    }

    /// <summary>Like <see cref="TryAsk"/>, but also while the stream waits for its last answers.</summary>
    public bool TrySend(PendingAsk ask)
    {
        var number = ask.Request.Number = Interlocked.Increment(ref _last);
        _open[number] = ask;
        ask.Request.OldestOpen = FindOldestOpen(number);
        _silence.Expect();

        // If the request is no longer there, the end of the stream has failed it.
        var isTaken = _unsent.Writer.TryWrite(ask.Request) || !_open.TryRemove(number, out _);
        ask.Stream = isTaken ? this : null;
        return isTaken;
    }

    /// <summary>Asks the server to give up a request. It answers what has become of it.</summary>
    public void Cancel(ulong number) => _unsent.Writer.TryWrite(new() { Number = number, Cancel = true });

    /// <summary>Fails a request, unless it has its answer. The server takes back whatever it grants.</summary>
    public void Abandon(PendingAsk ask, Exception reason)
    {
        lock (_abandoning)
        {
            if (!ask.TrySetException(reason))
            {
                return;
            }

            if (ask.Request.Requests.Count > 0)
            {
                _hasAbandoned = true;
                _unsent.Writer.TryWrite(new() { Number = ask.Request.Number, Cancel = true, Abandon = true });
            }

            Forget(ask.Request.Number);
        }
    }

    /// <summary>Makes a kept answer final, unless it was abandoned.</summary>
    public void Release(PendingAsk ask)
    {
        lock (_abandoning)
        {
            Forget(ask.Request.Number);
        }
    }

    /// <summary>Takes no more requests, and ends the stream after the last answer.</summary>
    public void Retire()
    {
        _isClosing = true;
        EndIfDone();
    }

    /// <summary>Makes sure that the server still answers, because a call outside the stream waits for it.</summary>
    public void Watch() => _silence.Expect();

    /// <summary>Ends the stream.</summary>
    public void Dispose() => End(new RpcException(new(StatusCode.Cancelled, "The stream is not needed.")));

    private ulong FindOldestOpen(ulong newest)
    {
        while (_oldestOpen < newest && !_open.ContainsKey(_oldestOpen))
        {
            _oldestOpen++;
        }

        return _oldestOpen;
    }

    /// <summary>Sends an empty request. A ping of HTTP/2 would end at a proxy, and would not count as activity of the stream.</summary>
    private void Ping()
    {
        _silence.Expect();
        _unsent.Writer.TryWrite(new() { Number = Interlocked.Increment(ref _last) });
        if (Interlocked.Add(ref _bytes, OverheadBytes) > MaxBytes)
        {
            Retire();
        }
    }

    private async Task SendAsync()
    {
        var buffered = new WriteOptions(WriteFlags.BufferHint);
        var unflushed = 0;
        try
        {
            await foreach (var request in _unsent.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                unflushed = _unsent.Reader.TryPeek(out _) && unflushed < MaxUnflushed ? unflushed + 1 : 0;
                _call.RequestStream.WriteOptions = unflushed > 0 ? buffered : WriteOptions.Default;
                await _call.RequestStream.WriteAsync(request).ConfigureAwait(false);
            }

            await _call.RequestStream.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException or OperationCanceledException or IOException)
        {
            // The other direction has ended, too, and knows the reason.
        }
    }

    private async Task ReceiveAsync()
    {
        Exception reason = new RpcException(new(StatusCode.Unavailable, "The server has ended the stream."));
        try
        {
            while (await _call.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
            {
                Receive(_call.ResponseStream.Current);
            }
        }
        catch (Exception e)
        {
            reason = e is RpcException ? e : new RpcException(new(StatusCode.Unavailable, e.Message, e));
        }

        End(reason);
    }

    private void Receive(AcquireEachResponse answer)
    {
        _silence.Reset();
        if (answer.FailClosed is { } rules)
        {
            _settings.TakeRules(rules);
        }
        else if (answer.Number == 0)
        {
            IsServerStopping = true;
            Retire();
        }
        else if (_open.TryGetValue(answer.Number, out var asked) && asked.TrySetResult(answer) && !asked.IsKept)
        {
            Forget(answer.Number);
        }
    }

    /// <summary>Fails all requests to a silent server.</summary>
    private void GiveUp()
    {
        var reason = new RpcException(new(StatusCode.DeadlineExceeded, "The server does not answer."));
        Retire();
        foreach (var ask in _open.Values)
        {
            Abandon(ask, reason);
        }

        // A server that wakes must still read what was abandoned. It then ends the stream, unless the connection has ended first.
        if (_hasAbandoned)
        {
            _silence.Dispose();
            _keepAlive.Dispose();
        }
        else
        {
            End(reason);
        }
    }

    /// <summary>Forgets a request. The last one ends a stream that takes no more.</summary>
    private void Forget(ulong number)
    {
        _open.TryRemove(number, out _);
        EndIfDone();
    }

    private void EndIfDone()
    {
        if (_isClosing && _open.IsEmpty)
        {
            _unsent.Writer.TryComplete();
        }
    }

    private void End(Exception reason)
    {
        // In this order: a request that is written afterwards learns of the end by itself.
        _isClosing = true;
        _unsent.Writer.TryComplete();
        foreach (var number in _open.Keys)
        {
            if (_open.TryRemove(number, out var asked))
            {
                asked.TrySetException(reason);
            }
        }

        _silence.Dispose();
        _keepAlive.Dispose();
        _call.Dispose();
    }
}
