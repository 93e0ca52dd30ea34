using Grpc.Core;
using Throttle.Core.Failures;
using Throttle.Core.Time;
using Service = Throttle.Remote.Protocol.Throttle;

namespace Throttle.Remote;

/// <content>Makes unary calls, at the server that the stream uses.</content>
public sealed partial class RemoteThrottle
{
    private const int MaxAttempts = 3;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private delegate AsyncUnaryCall<TResponse> Call<TResponse>(Service.ThrottleClient server, CallOptions options);

    /// <exception cref="FailureException">The server did not answer.</exception>
    private async ValueTask<TResponse> CallAsync<TResponse>(Call<TResponse> call, bool isRepeatable, CancellationToken cancellationToken)
        where TResponse : class
    {
        var (response, failure) = await TryCallAsync(call, isRepeatable, cancellationToken).ConfigureAwait(false);
        return response ?? throw new FailureException(failure!);
    }

    /// <summary>Makes a call, and returns its response or the reason why there is none. All attempts share one deadline.</summary>
    /// <param name="call">Makes one attempt.</param>
    /// <param name="isRepeatable">Whether the call has the same effect when it runs twice.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    private async ValueTask<(TResponse? Response, Failure? Failure)> TryCallAsync<TResponse>(Call<TResponse> call, bool isRepeatable, CancellationToken cancellationToken)
        where TResponse : class
    {
        var deadline = TimeProvider.System.GetUtcNow() + Timeouts.OfCall(_options.Timeout);
        for (var attempt = 1; ; attempt++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_asking is { IsUnreachable: true, Outage: { } outage })
            {
                return (null, FailureOf(outage));
            }

            try
            {
                var server = await _asking.FindServerAsync(mustPing: attempt > 1, Left(), cancellationToken).ConfigureAwait(false);
                using var calling = call(server.Client, new(_headers, deadline.UtcDateTime, cancellationToken));
                return (await calling.ResponseAsync.ConfigureAwait(false), null);
            }
            catch (RpcException e) when (MayRetry(e, isRepeatable) && attempt < MaxAttempts && Left() > RetryPause * attempt)
            {
                await Task.Delay(_asking.IsUnreachable ? TimeSpan.Zero : RetryPause * attempt, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is RpcException or TimeoutException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                return MisuseOf(e as RpcException) is { } misuse ? throw misuse : (null, FailureOf(e));
            }
        }

        TimeSpan Left() => deadline - TimeProvider.System.GetUtcNow();
    }

    /// <summary>Whether another attempt is safe and may help. A call that could not even connect has had no effect.</summary>
    private static bool MayRetry(RpcException e, bool isRepeatable) => (isRepeatable && e.StatusCode == StatusCode.Unavailable)
        || e.Status.DebugException is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    private static Exception? MisuseOf(RpcException? e) => e?.StatusCode switch
    {
        StatusCode.InvalidArgument => new ArgumentException(e.Status.Detail, e),
        StatusCode.Unauthenticated or StatusCode.PermissionDenied => new UnauthorizedAccessException(e.Status.Detail, e),
        _ => null,
    };
}
