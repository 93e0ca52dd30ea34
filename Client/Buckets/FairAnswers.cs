using System.Runtime.CompilerServices;

namespace Throttle.Client.Buckets;

/// <summary>Passes the answers of this process's own silo through the shared queue of the thread pool.</summary>
/// <remarks>
/// Orleans runs a local call from the calling thread's own queue, where the newest work goes first. Callers in a loop would
/// keep their threads, while older calls wait there until they time out. The answers of other silos come through a socket.
/// </remarks>
/// <param name="silo">The silo of this process; null to pass on every answer at once.</param>
internal sealed class FairAnswers(ILocalSilo? silo)
{
    /// <summary>Returns the answer of a call to a bucket, after the work that is already waiting for a thread.</summary>
    public ValueTask<T> PassAsync<T>(ValueTask<T> call, KnownBucket bucket) =>
        !call.IsCompleted && MayBeLocal(bucket) ? YieldAfterAsync(call) : call;

    /// <summary>The same for calls to several buckets.</summary>
    public Task PassAsync(Task calls, List<RemoteCall> asks) =>
        !calls.IsCompleted && asks.TrueForAll(ask => MayBeLocal(ask.Bucket)) ? YieldAfterAsync(calls) : calls;

    // Otherwise Task.Yield would return to the caller's context, which a synchronous caller blocks.
    private static bool HasNoContext() => SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<T> YieldAfterAsync<T>(ValueTask<T> call)
    {
        var answer = await call.ConfigureAwait(false);
        if (HasNoContext())
        {
            await Task.Yield();
        }

        return answer;
    }

    private static async Task YieldAfterAsync(Task calls)
    {
        await calls.ConfigureAwait(false);
        if (HasNoContext())
        {
            await Task.Yield();
        }
    }

    private bool MayBeLocal(KnownBucket bucket) => silo is not null && (bucket.Owner == Dispatcher.UnknownSilo || silo.Is(bucket.Owner));
}
