using System.Net;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>The body of a response, which holds a <see cref="BodyLease"/> until it ends, fails or is disposed.</summary>
internal sealed class LeasedContent : HttpContent
{
    private readonly HttpContent _inner;
    private readonly BodyLease _lease;
    private readonly long? _length;

    public LeasedContent(HttpResponseMessage answer, HttpMethod method, BodyLease lease)
    {
        _inner = answer.Content;
        _lease = lease;
        _length = LengthOf(answer, method);
        foreach (var (name, values) in _inner.Headers.NonValidated)
        {
            Headers.TryAddWithoutValidation(name, values);
        }
    }

    /// <summary>Whether the server has more to send after the headers.</summary>
    public static bool IsOpen(HttpResponseMessage answer, HttpMethod method)
    {
        var hasNoBody = method == HttpMethod.Head || answer.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.NotModified;
        var isInMemory = answer.Content is ByteArrayContent or ReadOnlyMemoryContent;
        return !hasNoBody && !isInMemory && LengthOf(answer, method) != 0;
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        _lease.BeginUse();
        try
        {
            await _inner.CopyToAsync(stream, context, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _lease.EndUse();
            await _lease.EndAsync().ConfigureAwait(false);
        }
    }

    protected override void SerializeToStream(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        _lease.BeginUse();
        try
        {
            _inner.CopyTo(stream, context, cancellationToken);
        }
        finally
        {
            _lease.EndUse();
            _lease.End();
        }
    }

    protected override Task<Stream> CreateContentReadStreamAsync() => CreateContentReadStreamAsync(CancellationToken.None);

    protected override async Task<Stream> CreateContentReadStreamAsync(CancellationToken cancellationToken)
    {
        var body = await _inner.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        return new LeasedStream(body, _lease, _length);
    }

    protected override Stream CreateContentReadStream(CancellationToken cancellationToken) =>
        new LeasedStream(_inner.ReadAsStream(cancellationToken), _lease, _length);

    protected override bool TryComputeLength(out long length)
    {
        length = _length ?? 0;
        return _length is not null;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _inner.Dispose();
            _lease.End();
        }

        base.Dispose(disposing);
    }

    /// <returns>The bytes of the body; null if only its end will tell.</returns>
    private static long? LengthOf(HttpResponseMessage answer, HttpMethod method)
    {
        // Neither an upgraded connection nor a chunked body ends at its Content-Length.
        var isTunnel = method == HttpMethod.Connect && answer.IsSuccessStatusCode;
        var isUpgraded = isTunnel || answer.StatusCode == HttpStatusCode.SwitchingProtocols;
        return isUpgraded || answer.Headers.TransferEncodingChunked == true ? null : answer.Content.Headers.ContentLength;
    }
}
