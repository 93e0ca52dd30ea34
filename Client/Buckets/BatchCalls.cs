using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>Asks many buckets in one message. The nearest silo splits it, and sends one message to each silo that owns some of the buckets.</summary>
internal sealed class BatchCalls(IGrainFactory grains, GrainCalls calls, ILocalSilo? silo = null)
{
    // A client always reaches the same grain through the same silo. Several grains spread the batches over several silos.
    private readonly IBatchGrain?[] _grains = new IBatchGrain?[16];

    private uint _next;

    /// <summary>Makes calls of one kind.</summary>
    /// <param name="asks">The calls.</param>
    /// <param name="owner">The <see cref="BatchWire.Silo"/>.</param>
    /// <param name="isImmediate">See <see cref="BatchWire.IsImmediate"/>.</param>
    /// <param name="deadline">Ends the wait. The buckets may have carried out the calls all the same.</param>
    /// <returns>The replies in order.</returns>
    public async Task<BucketReply[]> AskAsync(RemoteCall[] asks, int owner, bool isImmediate, CancellationToken deadline)
    {
        var (replies, error) = await calls.CallAsync(
            asks[0].Whose,
            (Calls: this, Asks: asks, Batch: RemoteCall.ToWire(asks) with { IsImmediate = isImmediate, Silo = owner }),
            static (asked, token) => asked.Calls.AttemptAsync(asked.Asks, asked.Batch, token),
            asks[0].Repeat,
            deadline,
            CancellationToken.None).ConfigureAwait(false);
        if (replies is null && asks[0].Return is not null && HasNotRun(asks[0].TakeMessage()))
        {
            // The returns then go one by one, and are repeated.
            return [.. Enumerable.Repeat(new BucketReply { Status = BucketStatus.Unasked }, asks.Length)];
        }

        return replies ?? Failed(error!, asks.Length);
    }

    /// <inheritdoc cref="ILateReplyGrain.GetLateReplyAsync"/>
    public async Task<BucketReply> GetLateReplyAsync(string whose, int keeper, Guid id)
    {
        // The deadline ends only the retries. A message waits as long as Orleans does.
        var deadline = calls.Deadline(CancellationToken.None).Token;
        var asking = calls.CallAsync(whose, id, AskAsync, CallRepeat.AfterLoss, deadline, CancellationToken.None);
        var (reply, error) = await asking.ConfigureAwait(false);
        return error is null ? reply : BucketReply.Failed(error, rulesVersion: 0);

        ValueTask<BucketReply> AskAsync(Guid asked, CancellationToken _) =>
            new(silo?.GetLateReplyAsync(keeper, asked) ?? NextGrain().AsReference<ILateReplyGrain>().GetLateReplyAsync(keeper, asked));
    }

    public static BucketReply[] Failed(Failure error, int count) => [.. Enumerable.Repeat(BucketReply.Failed(error, rulesVersion: 0), count)];

    private static bool HasNotRun(Task? message) =>
        message is null || (message.Exception?.InnerException is { } thrown && CallFailures.IsRejection(thrown));

    private ValueTask<BucketReply[]> AttemptAsync(RemoteCall[] asks, BatchWire batch, CancellationToken deadline)
    {
        var message = SendAsync(batch).AsTask();
        RemoteCall.NoteMessage(asks, message);
        return new(message.WaitAsync(deadline));
    }

    private ValueTask<BucketReply[]> SendAsync(BatchWire batch) =>
        silo?.AskEachAsync(batch, calls.Shares.Batch) ?? NextGrain().AskEachAsync(batch, calls.Shares.Batch, CancellationToken.None);

    private IBatchGrain NextGrain()
    {
        var next = Interlocked.Increment(ref _next) % _grains.Length;
        return _grains[next] ??= grains.GetBatchGrain(next);
    }
}
