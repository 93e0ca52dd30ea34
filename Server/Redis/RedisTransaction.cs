using System.Buffers;
using System.Globalization;

namespace Throttle.Server.Redis;

/// <summary>The commands between <c>MULTI</c> and <c>EXEC</c> or <c>DISCARD</c>, stored as bytes of the protocol.</summary>
internal sealed class RedisTransaction(RedisState front)
{
    private const int MaxHead = 16;

    private readonly ArrayBufferWriter<byte> _commands = new();
    private int _held;

    /// <summary>The number of commands.</summary>
    public int Count { get; private set; }

    /// <summary>Whether a command could not be queued, so that none of the commands will run.</summary>
    public bool IsAborted { get; private set; }

    /// <summary>The bytes of all commands, in order.</summary>
    public ReadOnlyMemory<byte> Commands => _commands.WrittenMemory;

    /// <summary>Aborts the transaction. None of its commands will run, and further commands are not stored.</summary>
    public void Abort()
    {
        IsAborted = true;
        Clear();
    }

    /// <summary>Adds a command.</summary>
    /// <returns>The reason why the command cannot be added, or null.</returns>
    public string? TryAdd(RespParser command)
    {
        if (IsAborted)
        {
            return null;
        }

        var size = MaxHead;
        for (var i = 0; i < command.Count; i++)
        {
            size += command[i].Length + MaxHead;
        }

        if (Count == RespLimits.MaxTransactionCommands || _held + size > RespLimits.MaxTransactionBytes)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"ERR the transaction is too large: at most {RespLimits.MaxTransactionCommands} commands and {RespLimits.MaxTransactionBytes} bytes; send a smaller transaction.");
        }

        if (!front.TryHold(size))
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"ERR the transactions of all clients have reached their limit of {RedisState.MaxHeldBytes} bytes; try again later.");
        }

        _held += size;
        Count++;
        Write(command);
        return null;
    }

    /// <summary>Deletes the commands.</summary>
    public void Clear()
    {
        front.LetGo(_held);
        (_held, Count) = (0, 0);
        _commands.Clear();
    }

    private void Write(RespParser command)
    {
        Head((byte)'*', command.Count);
        for (var i = 0; i < command.Count; i++)
        {
            Head((byte)'$', command[i].Length);
            _commands.Write(command[i]);
            _commands.Write("\r\n"u8);
        }
    }

    private void Head(byte mark, int value)
    {
        var span = _commands.GetSpan(MaxHead);
        span[0] = mark;
        value.TryFormat(span[1..], out var length, provider: CultureInfo.InvariantCulture);
        "\r\n"u8.CopyTo(span[(length + 1)..]);
        _commands.Advance(length + 3);
    }
}
