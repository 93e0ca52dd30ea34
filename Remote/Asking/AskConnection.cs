using Grpc.Core;
using Throttle.Remote.Messages;
using Throttle.Remote.Protocol;

namespace Throttle.Remote.Asking;

/// <summary>
/// Sends requests over one stream at a time. A request is written only to a stream whose server has answered, so until then it can go to any server
/// without being charged twice. While no server answers, requests fail at once.
/// </summary>
internal sealed partial class AskConnection : IDisposable
{
    private readonly AskSettings _settings;
    private readonly ServerList _servers;
    private readonly Lock _gate = new();
    private readonly Queue<PendingAsk> _queued = new();
    private readonly CancellationTokenSource _closing = new();
    private volatile AskStream? _stream;
    private volatile RpcException? _outage;

    public AskConnection(IReadOnlyList<Uri> addresses, AskSettings settings) =>
        (_settings, _servers) = (settings, new(addresses, settings, server => new(server, settings, LeaveSilent, _closing.Token)));

    /// <summary>The reason why requests fail at once; null if they are sent.</summary>
    public RpcException? Outage => _closing.IsCancellationRequested ? null : _outage;

    /// <summary>Whether no server can be reached, not even one that refuses the token.</summary>
    public bool IsUnreachable => Outage is not null && _servers.Refusing is null;

    /// <summary>Is cancelled by <see cref="Close"/>.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>Sends a request, and returns the answer.</summary>
    /// <param name="request">The request.</param>
    /// <param name="bytes">Its size.</param>
    /// <param name="isRepeatable">Whether to send it again if the stream ends before the answer. Both attempts share one deadline.</param>
    /// <param name="kept">Keeps the answer open; null if it is final at once.</param>
    /// <param name="cancellationToken">
    /// Gives the request up. If the server has decided it already, its answer is returned. Otherwise the answer is an error.
    /// </param>
    /// <exception cref="RpcException">The server could not be reached, or was lost.</exception>
    /// <exception cref="TimeoutException">There was no answer in time.</exception>
    public async Task<AcquireEachResponse> AskAsync(
        AcquireEachRequest request, int bytes, bool isRepeatable, KeptAnswer? kept, CancellationToken cancellationToken)
    {
        var (startedAt, ask) = (_settings.Time.GetTimestamp(), new PendingAsk(request, bytes));
        var patience = _settings.Timeout + AtLeastZero(request.Requests.Count == 0 ? default : request.Requests.Max(one => MessageTime.Read(one.Wait)));
        kept?.Keep(ask);
        AcquireEachResponse answer;
        try
        {
            answer = await AskAsync(ask, patience, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException) when (isRepeatable && StreamOf(ask) is not null && !cancellationToken.IsCancellationRequested && !_closing.IsCancellationRequested)
        {
            return await AskAgainAsync(ask, startedAt, patience, kept, cancellationToken).ConfigureAwait(false);
        }

        if (!IsCutShort(ask, answer, startedAt))
        {
            return answer;
        }

        // A refusal has taken nothing, so the wait can go on at another server. If there is none, the refusal stands.
        try
        {
            var later = await AskAgainAsync(ask, startedAt, patience, kept, cancellationToken).ConfigureAwait(false);
            return later.Errors.Count == 0 || cancellationToken.IsCancellationRequested ? later : answer;
        }
        catch (Exception e) when (e is RpcException or TimeoutException or ObjectDisposedException)
        {
            return answer;
        }
    }

    /// <summary>Asks the server of a kept answer to take it back. Only the stream of that answer knows its number.</summary>
    /// <exception cref="RpcException">The server was lost.</exception>
    /// <exception cref="TimeoutException">There was no answer in time.</exception>
    public async Task<bool> TryReturnOverdueAsync(PendingAsk kept)
    {
        var ask = new PendingAsk(new() { Overdue = kept.Request.Number }, bytes: 0);
        lock (_gate)
        {
            if (kept.Stream?.TrySend(ask) != true)
            {
                return false;
            }
        }

        var answer = await AwaitAnswerAsync(ask, _settings.Timeout, CancellationToken.None).ConfigureAwait(false);
        return answer.Returned;
    }

    /// <summary>Returns the stream that carries a request; null while no server can have seen it.</summary>
    public AskStream? StreamOf(PendingAsk ask)
    {
        lock (_gate)
        {
            return ask.Stream;
        }
    }

    /// <summary>Returns the server for a call outside the stream.</summary>
    /// <param name="mustPing">Whether to make sure that the server answers, because a call has just failed.</param>
    /// <param name="patience">The longest wait.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RpcException">No server can be reached.</exception>
    /// <exception cref="TimeoutException">No server has answered in time.</exception>
    public async ValueTask<ServerChannel> FindServerAsync(bool mustPing, TimeSpan patience, CancellationToken cancellationToken)
    {
        if (_stream is { } stream && ((stream.IsOpen && !mustPing) || _closing.IsCancellationRequested))
        {
            stream.Watch();
            return stream.Server;
        }

        try
        {
            await AskAsync(new(new(), 0), AtLeastZero(patience), cancellationToken).ConfigureAwait(false);
            return _stream!.Server;
        }
        catch (RpcException) when (_servers.Refusing is { } server)
        {
            return server;
        }
    }

    /// <summary>Ends all streams. Other calls can still be made, until the connection is disposed.</summary>
    public void Close()
    {
        _closing.Cancel();
        Fail(new(new(StatusCode.Cancelled, "The throttle was disposed.")));
    }

    /// <inheritdoc/>
    public void Dispose() => _servers.Dispose();

    private static TimeSpan AtLeastZero(TimeSpan time) => time > TimeSpan.Zero ? time : TimeSpan.Zero;

    private bool IsCutShort(PendingAsk ask, AcquireEachResponse answer, long startedAt)
    {
        if (ask.Request.Requests is not [{ Wait: { } wait }] || answer.Decisions is not [{ Allowed: false, OutcomeUnknown: false }])
        {
            return false;
        }

        var hasTimeLeft = MessageTime.Read(wait) > _settings.Time.GetElapsedTime(startedAt);
        return hasTimeLeft && StreamOf(ask) is { IsServerStopping: true };
    }

    private Task<AcquireEachResponse> AskAgainAsync(
        PendingAsk ask, long startedAt, TimeSpan patience, KeptAnswer? kept, CancellationToken cancellationToken)
    {
        var again = ask.Request.Clone();
        var spent = _settings.Time.GetElapsedTime(startedAt);
        foreach (var one in again.Requests)
        {
            one.Wait = MessageTime.Write(AtLeastZero(MessageTime.Read(one.Wait) - spent));
        }

        var next = new PendingAsk(again, ask.Bytes);
        kept?.Keep(next);
        return AskAsync(next, AtLeastZero(patience - spent), cancellationToken);
    }

    private Task<AcquireEachResponse> AskAsync(PendingAsk ask, TimeSpan patience, CancellationToken cancellationToken)
    {
        Send(ask);
        return AwaitAnswerAsync(ask, patience, cancellationToken);
    }

    private async Task<AcquireEachResponse> AwaitAnswerAsync(PendingAsk ask, TimeSpan patience, CancellationToken cancellationToken)
    {
        var sentAt = _settings.Time.GetTimestamp();
        try
        {
            // After a stall of this process, a timer fires before the answer is read. So a second timer measures the last part.
            var lastPart = patience / 2 < _settings.Timeout ? patience / 2 : _settings.Timeout;
            Task firstPart = ask.Task.WaitAsync(patience - lastPart, _settings.Time, cancellationToken);
            await firstPart.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await ask.Task.WaitAsync(lastPart, _settings.Time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            if (Withdraw(ask) is not { } stream)
            {
                throw;
            }

            // Only the server knows whether permits were taken, so a cancelled caller waits for its word, within its time.
            if (e is OperationCanceledException)
            {
                stream.Cancel(ask.Request.Number);
                var left = AtLeastZero(patience - _settings.Time.GetElapsedTime(sentAt));
                var longest = left < _settings.Timeout ? left : _settings.Timeout;
                Task waiting = ask.Task.WaitAsync(longest, _settings.Time, CancellationToken.None);
                await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            stream.Abandon(ask, e as TimeoutException ?? new());
            return await ask.Task.ConfigureAwait(false);
        }
    }

    private void Send(PendingAsk ask)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, this);
            if (_outage is { } outage)
            {
                ask.SetException(new RpcException(outage.Status));
            }
            else if (_stream?.TryAsk(ask) != true)
            {
                _queued.Enqueue(ask);
                StartConnecting(_settings.Timeout);
            }
        }
    }

    /// <summary>Keeps a request from being sent. If it is too late for that, returns its stream.</summary>
    private AskStream? Withdraw(PendingAsk ask)
    {
        lock (_gate)
        {
            if (ask.Stream is null)
            {
                ask.TrySetCanceled(CancellationToken.None);
            }

            return ask.Stream;
        }
    }
}
