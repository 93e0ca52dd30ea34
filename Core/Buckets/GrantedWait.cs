using System.ComponentModel;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Waits for grants, on this process's clock, wherever their buckets are.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GrantedWait
{
    /// <summary>Waits until an instant.</summary>
    /// <param name="time">Creates the timer.</param>
    /// <param name="clock">Tells the current time.</param>
    /// <param name="dueAt">The instant in ticks.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="OperationCanceledException">The wait was cancelled before the instant.</exception>
    public static Task UntilAsync(TimeProvider time, MonotonicClock clock, long dueAt, CancellationToken cancellationToken) =>
        TimedWaiter.ComesAsync(time, clock, dueAt, cancellationToken);

    /// <summary>Waits until the latest of several grants is due. Cancelling before that returns all of them, the newest first.</summary>
    /// <param name="answers">The answers of the buckets. Refusals need no wait.</param>
    /// <param name="now">The time of the answers, in ticks.</param>
    /// <param name="time">Creates the timer.</param>
    /// <param name="clock">Tells the current time.</param>
    /// <param name="giveBack">Returns the grant of the answer at an index.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The same answers without their delays.</returns>
    /// <exception cref="OperationCanceledException">Cancelled in time; all grants were returned.</exception>
    public static ValueTask<Answer<LimiterDecision>[]> WaitAsync(
        Answer<LimiterDecision>[] answers,
        long now,
        TimeProvider time,
        MonotonicClock clock,
        Func<int, Grant, ValueTask> giveBack,
        CancellationToken cancellationToken)
    {
        var delay = answers.Max(answer => answer.Value.DelayTicks);
        if (delay == 0)
        {
            return new(answers);
        }

        var waiter = new TimedWaiter(time, clock, static waiter => waiter.TryComplete());
        waiter.MoveUp(Ticks.Add(now, delay));
        return new(WaitAsync(waiter, answers, clock, giveBack, cancellationToken));
    }

    private static async Task<Answer<LimiterDecision>[]> WaitAsync(
        TimedWaiter waiter,
        Answer<LimiterDecision>[] answers,
        MonotonicClock clock,
        Func<int, Grant, ValueTask> giveBack,
        CancellationToken cancellationToken)
    {
        var givingBack = Task.CompletedTask;
        waiter.Start();
        try
        {
            await waiter.WaitAsync(Leave, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            await givingBack.ConfigureAwait(false);
            throw;
        }

        return Array.ConvertAll(answers, a => a.IsGranted() ? new(a.Value.WhenDue(a.Value.Grant.ValidAt)) : a);

        // Starts to return the grants at the instant that was checked. Later, other permits may have been granted on top of them.
        bool Leave(TimedWaiter leaving)
        {
            var isLeaving = leaving.TryLeave(clock.Now);
            givingBack = isLeaving ? GiveBackAsync(answers, giveBack) : givingBack;
            return isLeaving;
        }
    }

    private static async Task GiveBackAsync(Answer<LimiterDecision>[] answers, Func<int, Grant, ValueTask> giveBack)
    {
        for (var i = answers.Length - 1; i >= 0; i--)
        {
            if (answers[i].IsGranted())
            {
                await giveBack(i, answers[i].Value.Grant).ConfigureAwait(false);
            }
        }
    }
}
