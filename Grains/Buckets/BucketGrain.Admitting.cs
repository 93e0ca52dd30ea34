using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Grains.Buckets;

/// <content>
/// The bound on open calls, <see cref="BucketGrainOptions.MaxQueuedCalls"/>. Orleans' own bound would apply to every grain of the silo, and a call
/// filter would slow down the calls that are answered at once.
/// </content>
internal abstract partial class BucketGrain
{
    private int _openCalls;

    ValueTask<BucketReply> IBucketGrain.AcquireAsync(long permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        IsFull ? throw Overload() : Track(AcquireAsync(permits, maxWait, rulesVersion, caller, cancellationToken));

    ValueTask<BucketReply[]> IBucketGrain.AcquireEachAsync(long[] permits, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        IsFull ? throw Overload() : Track(AcquireEachAsync(permits, rulesVersion, caller, cancellationToken));

    // Operations end leases, which lets waiting callers go. So they have room beyond a full wait queue.
    ValueTask<OpReply> IBucketGrain.RunAsync(OpWire op, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        _openCalls >= (Room is null ? MaxCalls : 2 * MaxCalls) ? throw Overload() : Track(RunAsync(op, rulesVersion, caller, cancellationToken));

    ValueTask<WaitReply> IBucketGrain.WaitAsync(Guid ticket, long permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        IsFull ? throw Overload() : Track(WaitAsync(ticket, permits, maxWait, rulesVersion, caller, cancellationToken));

    ValueTask<WaitReply> IBucketGrain.AwaitAsync(Guid ticket, CancellationToken cancellationToken) =>
        IsFull ? throw Overload() : Track(AwaitAsync(ticket, cancellationToken));

    /// <summary>Whether a further call must be refused.</summary>
    protected bool IsFull => _openCalls >= MaxCalls;

    /// <summary>Whether a call has begun and is not answered yet.</summary>
    protected bool HasOpenCalls => _openCalls > 0;

    private int MaxCalls => Context.Silo.Options.MaxQueuedCalls;

    /// <summary>Returns the exception of Orleans' own bound, which callers of every version read as overload.</summary>
    protected LimitExceededException Overload() => new($"The bucket has {_openCalls} open calls, and MaxQueuedCalls is {MaxCalls}.");

    /// <summary>Counts a call as open until it completes.</summary>
    protected ValueTask<T> Track<T>(ValueTask<T> call) => call.IsCompleted ? call : TrackAsync(call);

    private async ValueTask<T> TrackAsync<T>(ValueTask<T> call)
    {
        _openCalls++;
        try
        {
            return await call;
        }
        finally
        {
            _openCalls--;
        }
    }
}
