using System.Security.Cryptography;
using Grpc.Core;
using Throttle.Core.Time;

namespace Throttle.Remote.Asking;

/// <content>Opens the next stream. One loop in the background does so for all callers, and finds the end of an outage.</content>
internal sealed partial class AskConnection
{
    private const long FirstPause = 50 * TimeSpan.TicksPerMillisecond;
    private const long LongestPause = TimeSpan.TicksPerSecond;

    private readonly Backoff _backoff = new(RandomNumberGenerator.GetInt32(int.MaxValue));

    // Null unless the loop runs. The timer declares an outage if the attempts neither succeed nor fail in time.
    private ITimer? _connecting;

    /// <summary>Starts the loop, unless it runs. The caller holds the lock.</summary>
    private void StartConnecting(TimeSpan patience)
    {
        if (_connecting is not null)
        {
            return;
        }

        // A stream must not be a part of the trace of the request that happens to open it.
        using (ExecutionContext.SuppressFlow())
        {
            var before = _stream;
            _connecting = _settings.Time.CreateTimer(_ => GiveUpWaiting(before), null, patience, Timeout.InfiniteTimeSpan);
            _ = Task.Run(ConnectAsync, CancellationToken.None);
        }
    }

    private void StopConnecting()
    {
        lock (_gate)
        {
            _connecting?.Dispose();
            (_connecting, _outage) = (null, null);
        }
    }

    private void GiveUpWaiting(AskStream? before)
    {
        lock (_gate)
        {
            if (_connecting is not null && _outage is null && _stream == before)
            {
                Fail(new(new(StatusCode.DeadlineExceeded, "No server answers.")));
            }
        }
    }

    private void LeaveSilent(AskStream stream)
    {
        lock (_gate)
        {
            if (_stream == stream && stream.IsOpen)
            {
                // Callers have waited for nearly a time-out already.
                stream.Retire();
                StartConnecting(_settings.Timeout / 4);
            }
        }
    }

    private async Task ConnectAsync()
    {
        for (var failed = 0; !_closing.IsCancellationRequested && await TryConnectAsync().ConfigureAwait(false) is { } reason; failed = Math.Min(failed + 1, 30))
        {
            // One failure is no outage: a proxy may just have closed the connection, or chosen a server that stops.
            var isRefused = _servers.Refusing is not null;
            if (failed > 0 || isRefused)
            {
                Fail(reason);
                var pause = Ticks.ToTimeSpan(isRefused ? LongestPause : _backoff.After(failed, FirstPause, LongestPause));
                await Task.Delay(pause, _settings.Time, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            // A server locks out an address that keeps sending a wrong token, so the next attempt waits for a caller.
            if (isRefused)
            {
                StopConnecting();
                return;
            }
        }
    }

    /// <returns>The reason for the failure; null if the loop is done.</returns>
    private async Task<RpcException?> TryConnectAsync()
    {
        try
        {
            return TryUse(await _servers.OpenAsync(_stream).ConfigureAwait(false)) ? null : new(new(StatusCode.Unavailable, "The server has ended the stream."));
        }
        catch (Exception e)
        {
            return e as RpcException ?? new(new(StatusCode.Unavailable, e.Message, e));
        }
    }

    /// <summary>Sends the queued requests over a new stream, in order.</summary>
    private bool TryUse(AskStream stream)
    {
        lock (_gate)
        {
            if (!stream.IsOpen)
            {
                return false;
            }

            // A server that has restarted with other rules can give them the same version, and so the same tag.
            var isRenewal = _stream is { IsFull: true } && _outage is null;
            if (!isRenewal)
            {
                _settings.NoteNewServer();
            }

            _stream = stream;
            StopConnecting();
            while (_queued.TryPeek(out var ask) && (ask.Task.IsCompleted || stream.TryAsk(ask)))
            {
                _queued.Dequeue();
            }

            if (_queued.Count > 0)
            {
                StartConnecting(_settings.Timeout);
            }

            return true;
        }
    }

    private void Fail(RpcException reason)
    {
        lock (_gate)
        {
            _outage = reason;
            while (_queued.TryDequeue(out var ask))
            {
                ask.TrySetException(new RpcException(reason.Status));
            }
        }
    }
}
