using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>
/// Lets the calls of concurrent callers to one silo share messages. While a message is under way, new calls collect for the next one, so an idle
/// batcher delays nobody. Safe for concurrent use.
/// </summary>
/// <remarks>A batcher whose messages are <see cref="BatchWire.IsImmediate"/> waits for no activation and no storage, so one serves all rules.</remarks>
internal sealed class SiloBatcher(int silo, bool isImmediate, BatchCalls batches, GrainCalls calls, ThrottleClientOptions options)
{
    private const int EnoughForOneMessage = 1000;

    private static readonly TimeSpan LongestBehindStorage = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly Queue<Part> _parts = [];
    private bool _isSending;
    private bool _hasSingle;

    /// <summary>Claims an idle batcher for one plain grain call, which needs no second message if the bucket cannot answer at once.</summary>
    public bool TryBypass() => !Volatile.Read(ref _isSending) && !Interlocked.Exchange(ref _hasSingle, true);

    public void EndBypass() => Volatile.Write(ref _hasSingle, false);

    /// <summary>Makes calls in one message, and returns their replies.</summary>
    public async ValueTask<ArraySegment<BucketReply>> AskAsync(RemoteCall[] asks, CancellationToken deadline)
    {
        // The code of one caller must not run before the next caller has its answer.
        var part = new Part(asks, new(options.IsSingleThreaded ? default : TaskCreationOptions.RunContinuationsAsynchronously), deadline);
        bool wasSending;
        lock (_gate)
        {
            _parts.Enqueue(part);
            (wasSending, _isSending) = (_isSending, true);
        }

        if (!wasSending)
        {
            SendAllAsync().Ignore();
        }

        using var timing = deadline.UnsafeRegister(static state => ((Part)state!).TimeOut(), part);
        return await part.Replies.Task.ConfigureAwait(false);
    }

    private async Task SendAllAsync()
    {
        while (TakeNext() is { Count: > 0 } parts)
        {
            // A lost message must not use up the time of the callers behind it, and neither must a slow store.
            var longest = isImmediate || calls.Shares.NextBatch < LongestBehindStorage ? calls.Shares.NextBatch : LongestBehindStorage;
            await SendAsync(parts).WaitAsync(longest, calls.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private List<Part> TakeNext()
    {
        lock (_gate)
        {
            var parts = new List<Part>(_parts.Count);
            for (var count = 0; count < EnoughForOneMessage && _parts.TryDequeue(out var part);)
            {
                if (!part.Deadline.IsCancellationRequested)
                {
                    parts.Add(part);
                    count += part.Asks.Length;
                }
            }

            _isSending = parts.Count > 0;
            return parts;
        }
    }

    private async Task SendAsync(List<Part> parts)
    {
        var replies = await batches.AskAsync([.. parts.SelectMany(static part => part.Asks)], silo, isImmediate, parts[^1].Deadline)
            .ConfigureAwait(false);
        var next = 0;
        foreach (var part in parts)
        {
            part.Replies.TrySetResult(new(replies, next, part.Asks.Length));
            next += part.Asks.Length;
        }
    }

    private sealed record Part(RemoteCall[] Asks, TaskCompletionSource<ArraySegment<BucketReply>> Replies, CancellationToken Deadline)
    {
        public void TimeOut() => Replies.TrySetResult(BatchCalls.Failed(Failure.Of(FailureReason.NoAnswer), Asks.Length));
    }
}
