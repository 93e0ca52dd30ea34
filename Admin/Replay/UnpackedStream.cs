namespace Throttle.Server.Replay;

/// <summary>The output of a decompressor. A file that was cut short gives what it holds.</summary>
/// <param name="unpacked">The decompressor. It throws <see cref="InvalidDataException"/> where its input ends too early.</param>
/// <param name="packed">Its input.</param>
/// <param name="maxBytes">The most bytes of output.</param>
internal sealed class UnpackedStream(Stream unpacked, PeekStream packed, long maxBytes) : ForwardStream(unpacked)
{
    private long _bytesRead;

    /// <summary>Whether the input ended before its own end mark.</summary>
    public bool EndsEarly { get; private set; }

    /// <inheritdoc/>
    /// <exception cref="FormatException">There is more output than allowed.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (EndsEarly)
        {
            return 0;
        }

        try
        {
            var read = Inner.Read(buffer);
            _bytesRead += read;
            return _bytesRead <= maxBytes
                ? read
                : throw new FormatException($"The recording has more than {maxBytes:N0} bytes when it is unpacked; use a shorter one.");
        }
        catch (InvalidDataException) when (packed.IsAtEnd)
        {
            // Damage is noticed before the input's end is: the decompressor asks for more only where all it has is good.
            EndsEarly = true;
            return 0;
        }
    }
}
