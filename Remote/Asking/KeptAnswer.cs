using Grpc.Core;

namespace Throttle.Remote.Asking;

/// <summary>Keeps the answer to a request open until it is disposed, so that the server can still take it back.</summary>
/// <remarks>The server has the decision, so this needs neither an id nor the scope <c>refund</c>. For one caller at a time.</remarks>
internal sealed class KeptAnswer(AskConnection connection) : IDisposable
{
    private PendingAsk? _ask;

    /// <summary>Whether the request was sent again, because its first server was lost or has stopped.</summary>
    public bool IsResent { get; private set; }

    /// <summary>Keeps the answer to a request that is about to be sent, in place of an earlier attempt.</summary>
    public void Keep(PendingAsk ask)
    {
        IsResent = _ask is not null;
        Dispose();
        ask.IsKept = true;
        _ask = ask;
    }

    /// <summary>Gives the permits of the answer back, because its caller has missed its instant.</summary>
    /// <returns>Whether the server takes them.</returns>
    public async Task<bool> TryReturnOverdueAsync()
    {
        try
        {
            return _ask is not null && await connection.TryReturnOverdueAsync(_ask).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The stream is intact, so the server will still take the permits back. The call would be free if it went now.
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        if (_ask is not null)
        {
            connection.StreamOf(_ask)?.Release(_ask);
            _ask = null;
        }
    }
}
