using Throttle.Core.Time;

namespace Throttle.Testing;

/// <summary>A clock with late timers, which the product takes for the system's clock in a process that stalls.</summary>
public sealed class StallingTime : LateTimeProvider, IRealTime
{
    /// <summary>Returns a task that completes when the next timer is made.</summary>
    public Task NextTimer()
    {
        var made = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        OnTimerMade = _ => made.TrySetResult();
        return made.Task;
    }
}
