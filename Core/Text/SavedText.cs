using System.Text;

namespace Throttle.Core.Text;

/// <summary>
/// Decodes the text files that users save. A file is UTF-8, unless a byte order mark says that it is UTF-16 or UTF-32, as Windows PowerShell
/// and Notepad write them. No byte ever becomes U+FFFD.
/// </summary>
internal static class SavedText
{
    /// <summary>The length of the longest byte order mark.</summary>
    public const int MarkBytes = 4;

    private static readonly Form Utf8 = new("UTF-8", Encoding.UTF8);

    // The mark of UTF-32LE starts with that of UTF-16LE, so it comes first.
    private static readonly Form[] Forms =
    [
        Utf8,
        new("UTF-32", Encoding.UTF32),
        new("UTF-32", new UTF32Encoding(bigEndian: true, byteOrderMark: true)),
        new("UTF-16", Encoding.Unicode),
        new("UTF-16", Encoding.BigEndianUnicode),
    ];

    /// <summary>Whether the first bytes of a file are the mark of UTF-16 or UTF-32.</summary>
    public static bool IsWide(ReadOnlySpan<byte> head) => FormOf(head) != Utf8;

    /// <summary>Returns the text without its mark.</summary>
    /// <exception cref="InvalidTextException">A byte is not valid.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = DecodeValidStart(bytes, out var fault);
        return fault is null ? text : throw fault;
    }

    /// <summary>Returns the text without its mark, up to the first byte that is not valid.</summary>
    /// <param name="bytes">The whole file.</param>
    /// <param name="fault">The fault of that byte; null if there is none.</param>
    public static string DecodeValidStart(ReadOnlySpan<byte> bytes, out InvalidTextException? fault)
    {
        var form = FormOf(bytes);
        if (form == Utf8 && bytes is [0, not 0, ..] or [not 0, 0, ..])
        {
            fault = new(1, "looks like UTF-16 without a byte order mark");
            return "";
        }

        try
        {
            fault = null;
            return form.Strict.GetString(form.WithoutMark(bytes));
        }
        catch (DecoderFallbackException)
        {
            // The index in the exception means different things for different encodings. The two readings differ first at the fault.
            var text = form.Loose.GetString(form.WithoutMark(bytes));
            var start = text[..text.AsSpan().CommonPrefixLength(form.Replacing.GetString(form.WithoutMark(bytes)))];
            fault = new(1 + start.AsSpan().Count('\n'), $"is not valid {form.Name}");
            return start;
        }
    }

    /// <summary>Returns the text without its mark, with invalid bytes as Latin-1. This is for files in which only ASCII counts.</summary>
    public static string DecodeLoosely(ReadOnlySpan<byte> bytes) => FormOf(bytes).Loose.GetString(FormOf(bytes).WithoutMark(bytes));

    /// <summary>Returns a piece of a UTF-8 log, with invalid bytes as Latin-1. Clients write into logs, so a stray byte is no error there.</summary>
    public static string DecodePiece(ReadOnlySpan<byte> utf8) => Utf8.Loose.GetString(utf8);

    /// <summary>Returns the text of a stream; null if the stream is longer than allowed. A pipe or a device may never end.</summary>
    /// <exception cref="InvalidTextException">A byte is not valid.</exception>
    public static string? Read(Stream stream, int maxBytes)
    {
        using var all = new MemoryStream();
        var piece = new byte[4096];
        while (all.Length <= maxBytes && stream.Read(piece) is > 0 and var read)
        {
            all.Write(piece, 0, read);
        }

        return all.Length > maxBytes ? null : Decode(all.GetBuffer().AsSpan(0, (int)all.Length));
    }

    /// <summary>Returns a long file as a stream of UTF-8, which may start with a mark. Invalid units of UTF-16 and UTF-32 become Latin-1.</summary>
    /// <param name="stream">The file from its start.</param>
    /// <param name="head">Its first <see cref="MarkBytes"/> bytes or more, if it has so many.</param>
    /// <param name="leaveOpen">Whether <paramref name="stream"/> outlives a new stream. For UTF-8, the result is that stream itself.</param>
    public static Stream AsUtf8(Stream stream, ReadOnlySpan<byte> head, bool leaveOpen = false) =>
        IsWide(head) ? Encoding.CreateTranscodingStream(stream, FormOf(head).Loose, Encoding.UTF8, leaveOpen) : stream;

    /// <summary>Returns the new content of a file, with the encoding and the mark of its old content.</summary>
    public static byte[] Encode(string text, ReadOnlySpan<byte> old)
    {
        var form = FormOf(old);
        return [.. old[..^form.WithoutMark(old).Length], .. form.Replacing.GetBytes(text)];
    }

    private static Form FormOf(ReadOnlySpan<byte> head)
    {
        foreach (var form in Forms)
        {
            if (head.StartsWith(form.Replacing.Preamble))
            {
                return form;
            }
        }

        return Utf8;
    }

    /// <summary>An encoding with its three ways to treat invalid bytes.</summary>
    private sealed class Form(string name, Encoding replacing)
    {
        public string Name => name;

        public Encoding Replacing { get; } = replacing;

        public Encoding Strict { get; } = With(replacing, DecoderFallback.ExceptionFallback);

        public Encoding Loose { get; } = With(replacing, new Latin1Fallback());

        public ReadOnlySpan<byte> WithoutMark(ReadOnlySpan<byte> bytes) => bytes.StartsWith(Replacing.Preamble) ? bytes[Replacing.Preamble.Length..] : bytes;

        private static Encoding With(Encoding encoding, DecoderFallback fallback)
        {
            var copy = (Encoding)encoding.Clone();
            copy.DecoderFallback = fallback;
            return copy;
        }
    }
}
