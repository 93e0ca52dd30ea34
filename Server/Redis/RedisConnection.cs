using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Throttle.Server.Redis;

/// <summary>
/// Serves one connection. It runs the commands of each read in order, and sends their answers together. It reads no further commands while
/// the client does not read its answers, so a slow client needs only a limited amount of memory. A connection is closed if the client
/// leaves a command unfinished or answers unread for too long.
/// </summary>
internal sealed class RedisConnection : IDisposable
{
    // Ordinary commands need no reservation, so they pass while other clients have used up the memory.
    private const int FreeBytes = 16 * 1024;

    private readonly RedisState _front;
    private readonly ConnectionContext _connection;
    private readonly RespParser _parser = new();
    private readonly RedisSession _session;
    private readonly RespWriter _writer;
    private readonly CancellationTokenRegistration _stop;
    private readonly TimeProvider _time;

    // The time at which the client began the command that is still unfinished, or 0. Further bytes of the command do not change it.
    private long _unfinishedSince;

    // The time since which the client has not read its answers, or 0.
    private long _unreadSince;
    private int _reserved;
    private bool _isGone;
    private bool _isAborted;

    public RedisConnection(RedisState front, ConnectionContext connection, long id, TimeProvider time)
    {
        (_front, _connection, _time) = (front, connection, time);
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        _writer = new(connection.Transport.Output);
        _session = new(
            front, _parser, _writer, id, connection.RemoteEndPoint, connection.LocalEndPoint, FlushAsync, connection.ConnectionClosed);
        connection.Features.Get<IConnectionHeartbeatFeature>()?.OnHeartbeat(static state => ((RedisConnection)state).Look(), this);
        _stop = stopping.UnsafeRegister(static state => ((RedisConnection)state!)._connection.Transport.Input.CancelPendingRead(), this);
    }

    /// <summary>The size of the connection's buffers, without the data in transit.</summary>
    public int Capacity => _session.Capacity;

    /// <summary>Serves the client until one side closes the connection.</summary>
    public async Task RunAsync()
    {
        var input = _connection.Transport.Input;
        while (!_isGone)
        {
            var read = await input.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            await DoAllAsync(read.Buffer).ConfigureAwait(false);
            input.AdvanceTo(read.Buffer.End);
            _session.Release();
            ReserveKeptBytes();
            await FlushAsync().ConfigureAwait(false);
            if (read.IsCompleted || read.IsCanceled || _session.IsClosing)
            {
                break;
            }

            Mark(ref _unfinishedSince, _parser.IsWithinCommand);
        }
    }

    public void Dispose()
    {
        // Discard commands that the client queued before it disconnected.
        _session.EndTransaction();
        _front.LetGo(_reserved);
        _reserved = 0;
        _stop.Dispose();
    }

    private void ReserveKeptBytes()
    {
        var more = Math.Max(0, _session.KeptBytes - FreeBytes) - _reserved;
        if (more < 0)
        {
            _front.LetGo(-more);
        }
        else if (more > 0 && !_front.TryHold(more))
        {
            _front.Reject();
            _writer.Error("ERR large commands and watched keys of all clients have used up their memory; try again later.");
            _session.IsClosing = true;
            return;
        }

        _reserved += more;
    }

    private async ValueTask DoAllAsync(ReadOnlySequence<byte> buffer)
    {
        var commands = 0;
        try
        {
            while (!_session.IsClosing && !_isGone)
            {
                var doing = DoSome(ref buffer, ref commands, out var isAll);
                if (!doing.IsCompletedSuccessfully)
                {
                    await doing.ConfigureAwait(false);
                }

                if (isAll)
                {
                    await _session.DrainAsync().ConfigureAwait(false);
                    break;
                }

                if (_writer.Waiting >= RespWriter.MaxWaiting)
                {
                    await FlushAsync().ConfigureAwait(false);
                }
            }
        }
        finally
        {
            _front.Count(commands);
        }
    }

    /// <summary>Runs commands until one must wait, until there is much to send, or until no command is left.</summary>
    private ValueTask DoSome(ref ReadOnlySequence<byte> buffer, ref int commands, out bool isAll)
    {
        isAll = false;
        while (!buffer.IsEmpty)
        {
            var piece = buffer.FirstSpan;
            var at = 0;
            while (at < piece.Length && !_session.IsClosing)
            {
                var result = _parser.Read(piece[at..], out var taken);
                at += taken;
                if (result == RespResult.NeedsMore)
                {
                    continue;
                }

                commands++;
                Mark(ref _unfinishedSince, false);
                var doing = result == RespResult.Command ? DoOne() : EndWithFaultAsync();
                if (!doing.IsCompletedSuccessfully || _writer.Waiting >= RespWriter.MaxWaiting)
                {
                    buffer = buffer.Slice(at);
                    return doing;
                }
            }

            buffer = buffer.Slice(_session.IsClosing ? buffer.Length : at);
        }

        isAll = true;
        return default;
    }

    private ValueTask DoOne()
    {
        if (!IsHttp())
        {
            return _session.DoAsync();
        }

        EndWithoutAWord();
        return default;
    }

    /// <summary>
    /// Closes the connection without an answer if the input is HTTP, as Redis does, because a web page could make a browser send commands.
    /// </summary>
    private void EndWithoutAWord()
    {
        _front.WarnOfOtherProtocol(_connection.RemoteEndPoint);
        _front.Reject();
        _session.IsClosing = true;
    }

    /// <summary>
    /// Whether the command is a line of an HTTP request. It checks for the version and the method in the first line, and for the header
    /// that every request has.
    /// </summary>
    private bool IsHttp()
    {
        var name = _parser[0];
        return name.Length is 4 or 5
            && (System.Text.Ascii.EqualsIgnoreCase(name, "POST"u8) || System.Text.Ascii.EqualsIgnoreCase(name, "Host:"u8))
            || (_parser.IsInline && _parser.Count > 1 && _parser[_parser.Count - 1].StartsWith("HTTP/"u8));
    }

    private async ValueTask EndWithFaultAsync()
    {
        await _session.DrainAsync().ConfigureAwait(false);
        if (_parser.IsOtherProtocol)
        {
            EndWithoutAWord();
            return;
        }

        _front.Reject();
        _writer.Error("ERR " + _parser.Fault);
        _session.IsClosing = true;
    }

    /// <summary>Sends the written answers. Completes when the client has read enough of them.</summary>
    private async ValueTask FlushAsync()
    {
        var flushing = _connection.Transport.Output.FlushAsync(CancellationToken.None);
        if (!flushing.IsCompletedSuccessfully)
        {
            Mark(ref _unreadSince, true);
        }

        var flushed = await flushing.ConfigureAwait(false);
        Mark(ref _unreadSince, false);
        _isGone |= flushed.IsCompleted;
    }

    /// <summary>Stores the time since which a condition has been true, or 0.</summary>
    private void Mark(ref long since, bool isSo)
    {
        if (!isSo)
        {
            Volatile.Write(ref since, 0);
        }
        else if (since == 0)
        {
            Volatile.Write(ref since, Math.Max(1, _time.GetTimestamp()));
        }
    }

    /// <summary>Checks once a second whether the client has stalled.</summary>
    private void Look()
    {
        if (!_isAborted && (IsTooLong(Volatile.Read(ref _unfinishedSince)) || IsTooLong(Volatile.Read(ref _unreadSince))))
        {
            _isAborted = true;
            _front.Reject();
            _connection.Abort(new ConnectionAbortedException("The client left a command unfinished or its answers unread for too long."));
        }
    }

    private bool IsTooLong(long since) => since > 0 && _time.GetElapsedTime(since) > _front.Options.StallTimeout;
}
