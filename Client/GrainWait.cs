using Throttle.Client.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>Waits in the line of one grain, which keeps each call open for a few seconds. Unlike a throttle, it does not retry a failed call.</summary>
/// <remarks>The awaits keep their context, because the caller may be a grain.</remarks>
internal sealed class GrainWait(IBucketGrain grain, long permits, TimeSpan maxWait, string? caller)
{
    private readonly TimeProvider _time = CallersRules.ClockOf(grain);
    private Guid _ticket;

    public async ValueTask<BucketReply> RunAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var (began, left) = (_time.GetTimestamp(), maxWait);
            while (true)
            {
                if (await WaitOnceAsync(left, cancellationToken) is { } reply)
                {
                    return reply;
                }

                left = TimeSpan.FromTicks(Math.Max(0, maxWait.Ticks - _time.GetElapsedTime(began).Ticks));
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Between two calls, the grain does not hear of the cancellation.
            await ((Task)grain.LeaveAsync(_ticket, CancellationToken.None).AsTask())
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            throw;
        }
    }

    /// <returns>The answer; null if the caller has lost its place in the line, because the rule has changed or the bucket has moved.</returns>
    private async Task<BucketReply?> WaitOnceAsync(TimeSpan left, CancellationToken cancellationToken)
    {
        (BucketReply Reply, long At)? told = null;
        var waited = await grain.WaitAsync(_ticket = Guid.NewGuid(), permits, left, caller: caller, cancellationToken: cancellationToken);
        for (; waited.Status is WaitStatus.Waiting or WaitStatus.InLine; waited = await grain.AwaitAsync(_ticket, cancellationToken))
        {
            told = waited.Status == WaitStatus.Waiting ? (waited.Reply, _time.GetTimestamp()) : null;
        }

        if (waited.Status == WaitStatus.Answered)
        {
            return waited.Reply.Status == BucketStatus.Stale ? null : waited.Reply;
        }

        if (told is not var (granted, toldAt))
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }

        // The permits are paid for, and the new owner does not know the ticket. A timer cannot run for longer than some weeks.
        while (granted.Delay - _time.GetElapsedTime(toldAt) is { Ticks: > 0 } rest)
        {
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(rest.Ticks, TimeSpan.TicksPerMillisecond, Ticks.PerDay)), _time, cancellationToken);
        }

        return granted with { WaitTicks = 0 };
    }
}
