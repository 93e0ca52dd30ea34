using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Text;

namespace Throttle.Server.Redis;

/// <summary>Writes replies in RESP2, or in RESP3 if the client asked for it. Nothing is sent until the output is flushed.</summary>
internal sealed class RespWriter(PipeWriter output)
{
    /// <summary>The size in bytes at which waiting answers are sent, even if more commands follow.</summary>
    public const int MaxWaiting = 32 * 1024;

    private const int MaxNumber = 24;
    private const int MaxShort = 64;

    /// <summary>The version of the protocol: 2 or 3.</summary>
    public int Protocol { get; set; } = 2;

    /// <summary>The number of bytes that wait to be sent.</summary>
    public long Waiting => output.UnflushedBytes;

    /// <summary>Writes a short, fixed text without line breaks.</summary>
    public void Simple(string text) => Line((byte)'+', text);

    /// <summary>Writes an error: a code such as <c>ERR</c>, a space, and the message. Line breaks become spaces.</summary>
    public void Error(string text) => Line((byte)'-', text.ReplaceLineEndings(" "));

    public void Integer(long value)
    {
        var span = output.GetSpan(MaxNumber);
        output.Advance(WriteNumber(span, (byte)':', value));
    }

    /// <summary>Writes an array of five numbers in one step.</summary>
    public void Integers(long first, long second, long third, long fourth, long fifth)
    {
        var span = output.GetSpan(6 * MaxNumber);
        "*5\r\n"u8.CopyTo(span);
        var length = 4;
        length += WriteNumber(span[length..], (byte)':', first);
        length += WriteNumber(span[length..], (byte)':', second);
        length += WriteNumber(span[length..], (byte)':', third);
        length += WriteNumber(span[length..], (byte)':', fourth);
        length += WriteNumber(span[length..], (byte)':', fifth);
        output.Advance(length);
    }

    public void Bulk(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= MaxShort)
        {
            // Each step of the pipe takes its lock, and a decision has a dozen short texts.
            var span = output.GetSpan(MaxNumber + bytes.Length);
            var head = WriteNumber(span, (byte)'$', bytes.Length);
            bytes.CopyTo(span[head..]);
            "\r\n"u8.CopyTo(span[(head + bytes.Length)..]);
            output.Advance(head + bytes.Length + 2);
            return;
        }

        Head((byte)'$', bytes.Length);
        output.Write(bytes);
        output.Write("\r\n"u8);
    }

    public void Bulk(string text)
    {
        Span<byte> bytes = stackalloc byte[MaxShort];
        if (Encoding.UTF8.TryGetBytes(text, bytes, out var length))
        {
            Bulk(bytes[..length]);
            return;
        }

        Head((byte)'$', Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, output);
        output.Write("\r\n"u8);
    }

    /// <summary>Writes a long text for people.</summary>
    public void Verbatim(string text)
    {
        if (Protocol < 3)
        {
            Bulk(text);
            return;
        }

        Head((byte)'=', Encoding.UTF8.GetByteCount(text) + 4);
        output.Write("txt:"u8);
        Encoding.UTF8.GetBytes(text, output);
        output.Write("\r\n"u8);
    }

    public void Null() => output.Write(Protocol < 3 ? "$-1\r\n"u8 : "_\r\n"u8);

    /// <summary>Writes null in the place of an array.</summary>
    public void NullArray() => output.Write(Protocol < 3 ? "*-1\r\n"u8 : "_\r\n"u8);

    /// <summary>Writes the head of an array with this many replies.</summary>
    public void Array(int count) => Head((byte)'*', count);

    /// <summary>
    /// Writes the head of a map with this many names, each followed by its value. In RESP2 it is an array with twice as many replies.
    /// </summary>
    public void Map(int count) => Head(Protocol < 3 ? (byte)'*' : (byte)'%', Protocol < 3 ? 2 * count : count);

    /// <summary>Writes the head of a set, whose replies have no order. In RESP2 it is an array.</summary>
    public void Set(int count) => Head(Protocol < 3 ? (byte)'*' : (byte)'~', count);

    private static int WriteNumber(Span<byte> span, byte mark, long value)
    {
        span[0] = mark;
        var isWritten = Utf8Formatter.TryFormat(value, span[1..], out var length);
        Debug.Assert(isWritten, "The buffer has room for any 64-bit number.");
        span[length + 1] = (byte)'\r';
        span[length + 2] = (byte)'\n';
        return length + 3;
    }

    private void Head(byte mark, long value)
    {
        var span = output.GetSpan(MaxNumber);
        output.Advance(WriteNumber(span, mark, value));
    }

    private void Line(byte mark, string text)
    {
        Debug.Assert(!text.AsSpan().ContainsAny('\r', '\n'), "The text must not contain line breaks.");
        output.Write([mark]);
        Encoding.UTF8.GetBytes(text, output);
        output.Write("\r\n"u8);
    }
}
