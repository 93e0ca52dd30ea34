namespace Throttle.Remote;

/// <summary>Tells that the server's rules may have changed.</summary>
internal sealed class RuleChanges
{
    private TaskCompletionSource _next = NewSource();

    /// <summary>Completes at the next announcement.</summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void Announce() => Interlocked.Exchange(ref _next, NewSource()).SetResult();

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
