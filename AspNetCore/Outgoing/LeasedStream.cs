namespace Throttle.AspNetCore.Outgoing;

/// <summary>The stream of a <see cref="LeasedContent"/>. That of an upgraded connection can also be written.</summary>
/// <param name="inner">The body.</param>
/// <param name="lease">The place of the call.</param>
/// <param name="length">The bytes of the body, if they are known. A reader that knows them need not read on to the end.</param>
internal sealed class LeasedStream(Stream inner, BodyLease lease, long? length) : Stream
{
    private long _readBytes;

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    public override bool CanSeek => inner.CanSeek;

    public override long Length => inner.Length;

    public override long Position
    {
        get => inner.Position;
        set => inner.Position = value;
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        ValidateBufferArguments(buffer, offset, count);
        return Read(buffer.AsSpan(offset, count));
    }

    public override int Read(Span<byte> buffer)
    {
        // A read that throws also ends the body.
        var hasEnded = true;
        lease.BeginUse();
        try
        {
            var read = inner.Read(buffer);
            hasEnded = IsEnd(read, buffer.Length);
            return read;
        }
        finally
        {
            lease.EndUse();
            if (hasEnded)
            {
                lease.End();
            }
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
    {
        ValidateBufferArguments(buffer, offset, count);
        return ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var hasEnded = true;
        lease.BeginUse();
        try
        {
            var read = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            hasEnded = IsEnd(read, buffer.Length);
            return read;
        }
        finally
        {
            lease.EndUse();
            if (hasEnded)
            {
                await lease.EndAsync().ConfigureAwait(false);
            }
        }
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        ValidateBufferArguments(buffer, offset, count);
        Write(buffer.AsSpan(offset, count));
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lease.BeginUse();
        try
        {
            inner.Write(buffer);
        }
        finally
        {
            lease.EndUse();
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
    {
        ValidateBufferArguments(buffer, offset, count);
        return WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        lease.BeginUse();
        try
        {
            await inner.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            lease.EndUse();
        }
    }

    // The base class would block a thread, and make a write wait for an open read.
    public override IAsyncResult BeginRead(byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(ReadAsync(buffer, offset, count, CancellationToken.None), callback, state);

    public override int EndRead(IAsyncResult asyncResult) => TaskToAsyncResult.End<int>(asyncResult);

    public override IAsyncResult BeginWrite(byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(WriteAsync(buffer, offset, count, CancellationToken.None), callback, state);

    public override void EndWrite(IAsyncResult asyncResult) => TaskToAsyncResult.End(asyncResult);

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override long Seek(long offset, SeekOrigin origin) => inner.Seek(offset, origin);

    public override void SetLength(long value) => inner.SetLength(value);

    public override async ValueTask DisposeAsync()
    {
        await inner.DisposeAsync().ConfigureAwait(false);
        await lease.EndAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
            lease.End();
        }

        base.Dispose(disposing);
    }

    /// <summary>A read into an empty buffer only waits for data, so its 0 is not the end.</summary>
    private bool IsEnd(int read, int wanted)
    {
        _readBytes += read;
        return (read == 0 && wanted > 0) || _readBytes >= length;
    }
}
