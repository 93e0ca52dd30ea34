using System.IO.Compression;
using Throttle.Core.Text;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Replay;

/// <summary>The recorded traffic, from a file or from standard input, unpacked when it is gzip.</summary>
public sealed class ReplayInput : IDisposable
{
    private readonly Stream _raw;
    private readonly Stream _text;
    private readonly UnpackedStream? _unpacked;

    private ReplayInput(Stream raw, Stream text, UnpackedStream? unpacked, long? length)
    {
        _raw = raw;
        _text = text;
        _unpacked = unpacked;
        Length = length;
        Lines = new LineReader(text);
    }

    /// <summary>The lines.</summary>
    internal LineReader Lines { get; }

    /// <summary>Whether the file was cut short, so that lines are missing; known when all of it has been read.</summary>
    public bool EndsEarly => _unpacked?.EndsEarly ?? false;

    /// <summary>The size of the file on the disk; null when it is unknown.</summary>
    public long? Length { get; }

    /// <summary>Bytes read, as they lie on the disk; 0 when <see cref="Length"/> is null.</summary>
    public long Position => Length is null ? 0 : _raw.Position;

    /// <summary>Opens a file, or standard input for <c>-</c>.</summary>
    /// <exception cref="IOException">It cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be read.</exception>
    /// <exception cref="InvalidDataException">It is damaged gzip.</exception>
    /// <exception cref="FormatException">The file is neither text nor gzip. The message names its kind, and how to read it.</exception>
    public static ReplayInput Open(string path, Func<Stream> standardInput)
    {
        ArgumentNullException.ThrowIfNull(standardInput);
        if (string.Equals(path, "-", StringComparison.Ordinal))
        {
            return From(new PeekStream(standardInput()), path, length: null);
        }

        if (UnixFile.IsEndless(path))
        {
            throw new FormatException($"'{path}' is a device that never ends; name a file.");
        }

        var file = new FileStream(path, new FileStreamOptions { Options = FileOptions.SequentialScan, BufferSize = 1 << 16 });
        try
        {
            return From(new PeekStream(file), path, file.CanSeek ? file.Length : null);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Reads a stream, which the caller disposes of.</summary>
    /// <param name="stream">The recorded traffic. It must know its length.</param>
    /// <param name="name">The name of the recording, for faults.</param>
    /// <param name="maxUnpackedBytes">The most bytes of a compressed recording when it is unpacked. Reading more throws a <see cref="FormatException"/>.</param>
    /// <exception cref="InvalidDataException">It is damaged gzip.</exception>
    /// <exception cref="FormatException">It is neither text nor gzip.</exception>
    public static ReplayInput Open(Stream stream, string name, long maxUnpackedBytes = long.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(stream);
        return From(new PeekStream(stream), name, stream.Length, maxUnpackedBytes);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _text.Dispose();
        _raw.Dispose();
    }

    /// <summary>A file is told by its first bytes, whatever its name.</summary>
    private static ReplayInput From(PeekStream raw, string path, long? length, long maxUnpackedBytes = long.MaxValue)
    {
        var head = Checked(raw, path);
        if (!FileKinds.IsGzip(head))
        {
            return new ReplayInput(raw, SavedText.AsUtf8(raw, head), null, length);
        }

        var unpacked = new UnpackedStream(new GZipStream(raw, CompressionMode.Decompress, leaveOpen: true), raw, maxUnpackedBytes);
        var text = new PeekStream(unpacked);
        return new ReplayInput(raw, SavedText.AsUtf8(text, Checked(text, path)), unpacked, length);
    }

    private static ReadOnlySpan<byte> Checked(PeekStream stream, string path)
    {
        var head = stream.Peek(FileKinds.HeadBytes);
        return FileKinds.Describe(head, path) is { } unread ? throw new FormatException($"'{path}' {unread}") : head;
    }
}
