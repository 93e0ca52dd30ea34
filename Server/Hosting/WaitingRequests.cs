using Throttle.Core;

namespace Throttle.Server.Hosting;

/// <summary>Asks for callers that may wait, so that a stopping server can still answer them. Safe for concurrent use.</summary>
internal sealed class WaitingRequests(IThrottle throttle) : IDisposable
{
    private readonly CancellationTokenSource _cut = new();

    /// <summary>Whether <see cref="CutShort"/> was called.</summary>
    public bool AreCut => _cut.IsCancellationRequested;

    /// <summary>Decides all waiting and later requests as if they allowed no wait. An error would let callers fail open.</summary>
    public void CutShort() => _cut.Cancel();

    /// <inheritdoc cref="IThrottle.ReserveAsync"/>
    public ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken) => MayWait(request)
        ? WaitAsync(throttle.ReserveAsync, request, WithoutWait, cancellationToken)
        : throttle.ReserveAsync(request, cancellationToken);

    /// <inheritdoc cref="IThrottle.AcquireAsync"/>
    public ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken) => MayWait(request)
        ? WaitAsync(throttle.AcquireAsync, request, WithoutWait, cancellationToken)
        : throttle.AcquireAsync(request, cancellationToken);

    /// <inheritdoc cref="IThrottle.ReserveEachAsync"/>
    public ValueTask<IReadOnlyList<Decision>> ReserveEachAsync(
        IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken) => requests.Any(MayWait)
        ? WaitAsync(throttle.ReserveEachAsync, requests, all => [.. all.Select(WithoutWait)], cancellationToken)
        : throttle.ReserveEachAsync(requests, cancellationToken);

    public void Dispose() => _cut.Dispose();

    private static bool MayWait(ThrottleRequest request) => request.MaxWait > TimeSpan.Zero;

    private static ThrottleRequest WithoutWait(ThrottleRequest request) => request with { MaxWait = TimeSpan.Zero };

    private async ValueTask<TAnswer> WaitAsync<TRequest, TAnswer>(
        Func<TRequest, CancellationToken, ValueTask<TAnswer>> ask,
        TRequest request,
        Func<TRequest, TRequest> withoutWait,
        CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_cut.Token, cancellationToken);
        try
        {
            return await ask(request, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_cut.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return await ask(withoutWait(request), cancellationToken).ConfigureAwait(false);
        }
    }
}
