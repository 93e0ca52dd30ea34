using Throttle.Core.Failures;

namespace Throttle.Grains.Storage;

/// <summary>Limits the time that callers and stopping silos wait for storage, in case it does not answer.</summary>
internal static class StoragePatience
{
    /// <summary>Waits for an operation for a limited time. An operation that takes longer continues in the background.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public static Task<Failure?> InTimeAsync(this Task<Failure?> operation, SiloContext context, CancellationToken cancellationToken) =>
        operation.IsCompleted ? operation : WaitAsync(operation, context, cancellationToken);

    private static async Task<Failure?> WaitAsync(Task<Failure?> operation, SiloContext context, CancellationToken cancellationToken)
    {
        using var deadline = context.StorageDeadlines.Next(cancellationToken);
        try
        {
            return await operation.WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.Token.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return Failure.Of(FailureReason.Storage);
        }
    }
}
