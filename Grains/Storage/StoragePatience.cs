using System.Runtime.CompilerServices;
using Throttle.Client.Buckets;
using Throttle.Core.Failures;

namespace Throttle.Grains.Storage;

/// <summary>Limits the time that callers and stopping silos wait for storage, in case it does not answer.</summary>
internal static class StoragePatience
{
    private static readonly Task<Failure?> Away = Task.FromResult<Failure?>(Failure.Of(FailureReason.Storage));

    /// <summary>Waits for an operation for a limited time. An operation that takes longer continues in the background.</summary>
    /// <returns>The reason for a failure, or null. Await it once.</returns>
    public static Wait InTimeAsync(this Task<Failure?> operation, SiloContext context, CancellationToken cancellationToken) =>
        UntilTimeoutAsync(context.IsStorageAway && !operation.IsCompleted ? Away : operation, context, cancellationToken);

    /// <summary>Like <see cref="InTimeAsync"/>, but also waits for a store that is known to be away.</summary>
    public static Wait UntilTimeoutAsync(this Task<Failure?> operation, SiloContext context, CancellationToken cancellationToken)
    {
        var deadline = operation.IsCompleted ? default : context.StorageDeadlines.Next(cancellationToken);
        return new(operation.WaitAsync(deadline.Token), deadline, cancellationToken);
    }

    /// <summary>An async method would cost each first request two more frames and tasks on the grain's scheduler.</summary>
    public readonly struct Wait(Task<Failure?> waiting, CallDeadline deadline, CancellationToken cancellationToken) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => waiting.IsCompleted;

        public Wait GetAwaiter() => this;

        public void OnCompleted(Action continuation) => waiting.GetAwaiter().OnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => waiting.GetAwaiter().UnsafeOnCompleted(continuation);

        public Failure? GetResult()
        {
            deadline.Dispose();
            if (!waiting.IsCanceled)
            {
                return waiting.GetAwaiter().GetResult();
            }

            cancellationToken.ThrowIfCancellationRequested();
            return Failure.Of(FailureReason.Storage);
        }

        public async Task<Failure?> AsTask() => await this;
    }
}
