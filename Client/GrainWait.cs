using Throttle.Client.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>Waits in the line of one grain, which keeps each call open for a few seconds. Unlike a throttle, it does not retry a failed call.</summary>
/// <remarks>The awaits keep their context, because the caller may be a grain.</remarks>
internal sealed class GrainWait(IBucketGrain grain, long permits, TimeSpan maxWait, string? caller)
{
    private const ConfigureAwaitOptions InContextWithoutThrowing = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    private static readonly TimeSpan BetweenLeaves = TimeSpan.FromMilliseconds(50);

    private readonly TimeProvider _time = CallersRules.ClockOf(grain, TimeProviderNames.Grains);

    public async ValueTask<BucketReply> RunAsync(CancellationToken cancellationToken)
    {
        var (began, left) = (_time.GetTimestamp(), maxWait);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (await WaitOnceAsync(left, cancellationToken) is { } reply)
            {
                return reply;
            }

            left = TimeSpan.FromTicks(Math.Max(0, maxWait.Ticks - _time.GetElapsedTime(began).Ticks));
        }
    }

    /// <returns>The answer; null if the caller has lost its place in the line, because the rule has changed or the bucket has moved.</returns>
    private async Task<BucketReply?> WaitOnceAsync(TimeSpan left, CancellationToken cancellationToken)
    {
        (BucketReply Reply, long At)? told = null;
        var ticket = Guid.NewGuid();
        var joining = grain.WaitAsync(ticket, permits, left, caller: caller, cancellationToken: CancellationToken.None);
        var waited = await AnswerOrLeaveAsync(joining.AsTask(), ticket, cancellationToken);
        while (waited.Status is WaitStatus.Waiting or WaitStatus.InLine)
        {
            told = waited.Status == WaitStatus.Waiting ? (waited.Reply, _time.GetTimestamp()) : null;
            waited = await AnswerOrLeaveAsync(grain.AwaitAsync(ticket, CancellationToken.None).AsTask(), ticket, cancellationToken);
        }

        if (waited.Status == WaitStatus.Answered)
        {
            return waited.Reply.Status == BucketStatus.Stale ? null : waited.Reply;
        }

        if (told is not var (granted, toldAt))
        {
            return null;
        }

        // The permits are paid for, and the new owner does not know the ticket.
        while (granted.Delay - _time.GetElapsedTime(toldAt) is { Ticks: > 0 } rest)
        {
            await Task.Delay(TimerDelay.OfTask(rest.Ticks), _time, cancellationToken);
        }

        return granted with { WaitTicks = 0 };
    }

    /// <summary>Awaits an open call, or leaves the line if the caller cancels.</summary>
    /// <remarks>The call itself is not cancelled. Orleans would end it at once for the caller, while the grain may still take permits for it.</remarks>
    private async Task<WaitReply> AnswerOrLeaveAsync(Task<WaitReply> open, Guid ticket, CancellationToken cancellationToken)
    {
        await ((Task)open.WaitAsync(cancellationToken)).ConfigureAwait(InContextWithoutThrowing);
        while (!open.IsCompleted)
        {
            var leaving = grain.LeaveAsync(ticket, CancellationToken.None).AsTask();
            await ((Task)leaving).ConfigureAwait(InContextWithoutThrowing);
            if (!leaving.IsCompletedSuccessfully || await leaving)
            {
                open.Ignore();
                throw new OperationCanceledException(cancellationToken);
            }

            // Either the permits were granted, and the open call returns them, or it has not reached the line yet.
            await ((Task)open.WaitAsync(BetweenLeaves, CallersRules.ClockOf(grain, TimeProviderNames.Messaging), CancellationToken.None))
                .ConfigureAwait(InContextWithoutThrowing);
        }

        if (open.Exception is not null)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }

        return await open;
    }
}
