using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Throttle.AspNetCore.Requests;

/// <summary>Watches the status of a response until it is disposed. From a chosen status on, the body is held in memory, so that it can be replaced.</summary>
internal sealed class HeldResponse : IHttpResponseFeature, IAsyncDisposable
{
    private readonly HttpContext _context;
    private readonly IHttpResponseFeature _inner;
    private readonly IHttpResponseBodyFeature _body;
    private readonly Func<int, bool> _isHeld;
    private StreamResponseBodyFeature? _held;
    private bool _isDisposed;

    /// <summary>Begins to watch.</summary>
    /// <param name="context">The request.</param>
    /// <param name="isHeld">Learns of each status that is set, until it returns true.</param>
    public HeldResponse(HttpContext context, Func<int, bool> isHeld)
    {
        (_context, _isHeld) = (context, isHeld);
        (_inner, _body) = (context.Features.GetRequiredFeature<IHttpResponseFeature>(), context.Features.GetRequiredFeature<IHttpResponseBodyFeature>());
        context.Features.Set<IHttpResponseFeature>(this);
    }

    /// <summary>Whether the body of a request's response is being held.</summary>
    public static bool IsHeld(HttpContext context) => context.Features.Get<IHttpResponseFeature>() is HeldResponse { _held: not null };

    public int StatusCode
    {
        get => _inner.StatusCode;
        set
        {
            _inner.StatusCode = value;
            if (_held is null && _isHeld(value))
            {
                _context.Features.Set<IHttpResponseBodyFeature>(_held = new(new MemoryStream()));
            }
        }
    }

    public string? ReasonPhrase { get => _inner.ReasonPhrase; set => _inner.ReasonPhrase = value; }

    public IHeaderDictionary Headers { get => _inner.Headers; set => _inner.Headers = value; }

    [Obsolete("The interface has it.")]
    public Stream Body { get => _inner.Body; set => _inner.Body = value; }

    public bool HasStarted => _inner.HasStarted || _held?.Stream.Length > 0;

    public void OnStarting(Func<object, Task> callback, object state) => _inner.OnStarting(callback, state);

    public void OnCompleted(Func<object, Task> callback, object state) => _inner.OnCompleted(callback, state);

    /// <summary>Sends the body that was held. Call it after the disposal.</summary>
    public async Task WriteBodyAsync()
    {
        if (_held?.Stream is MemoryStream { Length: > 0 } held)
        {
            await _body.Writer.WriteAsync(held.ToArray(), CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Gives the request its own response back. A second call has no effect.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        _context.Features.Set(_inner);
        if (_held is not null)
        {
            _context.Features.Set(_body);
            await _held.CompleteAsync().ConfigureAwait(false);
        }
    }
}
