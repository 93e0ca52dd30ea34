using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Keeps the id of a request from expiring while its caller waits. It would otherwise pay again, or lose its lease.</summary>
/// <remarks>The caller does not await these messages, so that a silent bucket cannot make it late.</remarks>
/// <param name="buckets">The buckets.</param>
/// <param name="clock">The clock.</param>
/// <param name="request">The request, without the calls of its chains.</param>
internal sealed class IdKeeper(IBuckets buckets, MonotonicClock clock, BucketRequests request) : IDisposable
{
    private const long ShortestIntervalTicks = 100 * TimeSpan.TicksPerMillisecond;

    private ITimer? _renewals;

    private RequestNote Note => request.Once!.Request;

    private IEnumerable<BucketCall> AllCalls => request.Calls.Concat(request.Chains?.Calls ?? []);

    /// <summary>Lets the life of the id begin after a wait.</summary>
    public void KeepDuring(long waitTicks) => Send(AllCalls, Ticks.Add(waitTicks, Note.LifeTicks));

    /// <summary>Keeps the id during a wait of unknown length. Another call with that id may also be granted meanwhile.</summary>
    public void KeepUntilGranted()
    {
        if (_renewals is not null)
        {
            return;
        }

        var intervalTicks = Math.Max(ShortestIntervalTicks, Note.LifeTicks / 2);
        var interval = TimeSpan.FromTicks(intervalTicks);
        BucketCall[] calls = [.. AllCalls];
        Renew();
        _renewals = clock.Time.CreateTimer(_ => Renew(), null, interval, interval);

        void Renew()
        {
            if (request.From(clock.Now).MaxWaitTicks > 0)
            {
                Send(calls, 2 * intervalTicks);
            }
        }
    }

    /// <summary>Lets the life of the id begin after the delay of a grant, also in the buckets that could not know that delay.</summary>
    public void KeepGranted(long delayTicks)
    {
        var hasWaited = _renewals is not null;
        Dispose();
        if (delayTicks == 0 && !hasWaited)
        {
            return;
        }

        if (request.Once!.Granted is { IsAnyRepeated: true })
        {
            KeepDuring(delayTicks);
            return;
        }

        // A lease is taken before the delay is known, and before the wait for another lease.
        var leases = Array.FindAll(request.Calls, call => call.IsLeased);
        if (delayTicks > 0 || leases.Length > 1)
        {
            Send(leases, Ticks.Add(delayTicks, Note.LifeTicks));
        }
    }

    public void Dispose()
    {
        _renewals?.Dispose();
        _renewals = null;
    }

    private void Send(IEnumerable<BucketCall> calls, long ticks)
    {
        var op = new KeepRequestOp(Note.Id, ticks);
        foreach (var call in calls.Where(call => call.Rule.Limit.HasBuckets))
        {
            _ = SendAsync(call, op);
        }
    }

    private async Task SendAsync(BucketCall call, KeepRequestOp op)
    {
        try
        {
            await buckets.RunAsync(call, op, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is FormatException or ObjectDisposedException)
        {
            // A silo of 0.4.0 does not know the operation, or the engine has stopped.
        }
    }
}
