namespace Throttle.Persistence.Redis;

/// <summary>Cuts the pause of one loop short. A nudge while the loop works cuts its next pause short. Safe for concurrent senders.</summary>
internal sealed class Nudge
{
    private TaskCompletionSource _sent = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Send() => Volatile.Read(ref _sent).TrySetResult();

    public async Task WaitAsync(TimeSpan longest, CancellationToken cancellationToken)
    {
        await _sent.Task.WaitAsync(longest, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (_sent.Task.IsCompleted)
        {
            Volatile.Write(ref _sent, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }
}
