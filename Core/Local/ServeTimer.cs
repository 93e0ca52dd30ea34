using Throttle.Core.Buckets;
using Throttle.Core.Tables;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>Serves the waiting callers of a bucket when they are due. The lock of the bucket guards this object.</summary>
/// <param name="context">Creates the timer, and tells the time.</param>
/// <param name="gate">The lock of the bucket.</param>
internal abstract class ServeTimer(TableContext context, ReentrantSpinLock gate) : IDisposable
{
    private ITimer? _timer;
    private long _armedFor = Ticks.Never;

    public void Dispose()
    {
        _timer?.Dispose();
        _timer = null;
    }

    /// <summary>Serves the callers that are due, and sets the timer for the next one. The lock is held.</summary>
    protected abstract void Serve();

    /// <summary>Sets the timer. Call this last, because the timer may fire at once.</summary>
    protected void Arm(long at, RememberedIds? ids)
    {
        NoteRoom(ids);
        if (at == _armedFor)
        {
            return;
        }

        _armedFor = at;
        if (at == Ticks.Never)
        {
            Dispose();
            return;
        }

        _timer ??= context.Time.CreateTimer(static timer => ((ServeTimer)timer!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        TimerDelay.Set(_timer, context.Time, context.Clock, at);
    }

    /// <summary>Tells the ids whether room is short. Call it before any of them expire.</summary>
    protected void NoteRoom(RememberedIds? ids) => ids?.IsCrowded = context.Memory.IsCrowded(ids.Bytes);

    private void OnTimer()
    {
        // Some time providers fire at once, on a thread that holds other locks. Waiting here could cause a deadlock.
        if (!gate.TryEnter())
        {
            ThreadPool.UnsafeQueueUserWorkItem(static timer => timer.ServeLater(), this, preferLocal: false);
            return;
        }

        try
        {
            ServeNow();
        }
        finally
        {
            gate.Exit();
        }
    }

    private void ServeLater()
    {
        using (gate.Hold())
        {
            ServeNow();
        }
    }

    private void ServeNow()
    {
        _armedFor = Ticks.Never;
        Serve();
    }
}
